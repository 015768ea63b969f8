# Runs one alsbot on Kubernetes. See docs/reference/installation.md.
# Fill in the ConfigMap and the image, then run:
#   kubectl create secret generic alsbot --from-file=app_token --from-file=bot_token --from-file=id_ecdsa
#   kubectl apply -f deploy/kubernetes.yaml
#   kubectl exec alsbot-0 -- alsbot trust prod          # shows host keys: compare them with the nodes' own
#   kubectl exec alsbot-0 -- alsbot trust prod --yes    # accepts the keys
# Run the last two commands a second time, because alsbot finds the other nodes through the core. Then run:
#   kubectl exec alsbot-0 -- alsbot check --connect
apiVersion: v1
kind: ConfigMap
metadata: {name: alsbot}
data:
  config.yaml: |
    slack: {app_token: file:app_token, bot_token: file:bot_token}
    admin: {listen: "0.0.0.0:9464"} # for the probes and Prometheus; this port shows no details of runs
    access: {viewer: ["*"], operator: [S0OPS], approver: [S0LEADS]}
    clusters:
      - name: prod
        core: 10.0.0.10:22
        user: helion
        identity_file: /run/alsbot/id_ecdsa
        known_hosts: /var/lib/alsbot/known_hosts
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
kind: StatefulSet
metadata: {name: alsbot}
spec:
  serviceName: alsbot
  replicas: 1 # only one process can use the store; for more, see kubernetes-etcd.yaml
  selector: {matchLabels: {app: alsbot}}
  template:
    metadata: {labels: {app: alsbot}}
    spec:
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
          readinessProbe: {httpGet: {path: /readyz, port: metrics}, timeoutSeconds: 5}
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
  volumeClaimTemplates:
    - metadata: {name: state}
      spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 10Gi}}}
