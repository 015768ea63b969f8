# Runs three replicas of alsbot on Kubernetes, with their store in etcd. See docs/reference/replicas.md.
# One replica is active. Another replica takes over during a rollout, or if a Kubernetes node fails.
# First create the file known_hosts with `alsbot trust`, on any machine.
# Fill in the ConfigMap and the image, then run:
#   kubectl create secret generic alsbot --from-file=app_token --from-file=bot_token --from-file=id_ecdsa --from-file=known_hosts --from-file=etcd_password
#   kubectl apply -f deploy/kubernetes-etcd.yaml
#   kubectl exec deploy/alsbot -- alsbot check --connect
#   kubectl exec deploy/alsbot -- alsbot replicas
apiVersion: v1
kind: ConfigMap
metadata: {name: alsbot}
data:
  config.yaml: |
    slack: {app_token: file:app_token, bot_token: file:bot_token}
    store:
      engine: etcd
      # Add ca_file, unless a public authority has signed etcd's certificate.
      etcd: {endpoints: ["https://etcd:2379"], user: alsbot, password: file:etcd_password}
    admin: {listen: "0.0.0.0:9464"} # for the probes and Prometheus; this port shows no details of runs
    access: {viewer: ["*"], operator: [S0OPS], approver: [S0LEADS]}
    clusters:
      - name: prod
        core: 10.0.0.10:22
        user: helion
        identity_file: /run/alsbot/id_ecdsa
        known_hosts: /run/secrets/alsbot/known_hosts
        channel: C0PROD
---
apiVersion: v1
kind: Service
metadata: {name: alsbot, labels: {app: alsbot}}
spec:
  clusterIP: None
  selector: {app: alsbot}
  ports: [{name: metrics, port: 9464}]
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: alsbot}
spec:
  replicas: 3 # one replica is active, and the others stand by
  selector: {matchLabels: {app: alsbot}}
  template:
    metadata: {labels: {app: alsbot}}
    spec:
      topologySpreadConstraints: [{maxSkew: 1, topologyKey: kubernetes.io/hostname, whenUnsatisfiable: ScheduleAnyway, labelSelector: {matchLabels: {app: alsbot}}}]
      automountServiceAccountToken: false
      enableServiceLinks: false # service links would set ALSBOT_… variables, which alsbot reads as config
      terminationGracePeriodSeconds: 15
      securityContext: {runAsNonRoot: true, runAsUser: 10001, runAsGroup: 10001, fsGroup: 10001, seccompProfile: {type: RuntimeDefault}}
      initContainers:
        # alsbot refuses an SSH key that its group can read, as is the case for a mounted secret.
        # This container makes a private copy of the key.
        - name: key
          image: docker.io/library/busybox:1.37
          command: [install, -m, "600", /run/secrets/alsbot/id_ecdsa, /run/alsbot/id_ecdsa]
          securityContext: &locked {readOnlyRootFilesystem: true, allowPrivilegeEscalation: false, capabilities: {drop: [ALL]}}
          volumeMounts:
            - {name: secrets, mountPath: /run/secrets/alsbot, readOnly: true}
            - {name: run, mountPath: /run/alsbot}
      containers:
        - name: alsbot
          image: registry.example.com/alsbot # built from deploy/Containerfile
          env: [{name: CREDENTIALS_DIRECTORY, value: /run/secrets/alsbot}]
          ports: [{name: metrics, containerPort: 9464}]
          startupProbe: {httpGet: {path: /healthz, port: metrics}, periodSeconds: 5, failureThreshold: 720} # alsbot checks its whole store when it starts
          livenessProbe: {httpGet: {path: /healthz, port: metrics}, periodSeconds: 30, timeoutSeconds: 10}
          readinessProbe: {httpGet: {path: "/readyz?standby=ok", port: metrics}, timeoutSeconds: 5}
          resources: {requests: {cpu: 50m, memory: 128Mi}, limits: {memory: 512Mi}}
          securityContext: *locked
          volumeMounts:
            - {name: config, mountPath: /etc/alsbot, readOnly: true}
            - {name: secrets, mountPath: /run/secrets/alsbot, readOnly: true}
            - {name: run, mountPath: /run/alsbot}
            - {name: state, mountPath: /var/lib/alsbot}
      volumes:
        - {name: config, configMap: {name: alsbot}}
        - {name: secrets, secret: {secretName: alsbot}}
        - {name: run, emptyDir: {medium: Memory, sizeLimit: 16Mi}}
        - {name: state, emptyDir: {sizeLimit: 10Gi}} # only a local copy for reading; the store itself is in etcd
