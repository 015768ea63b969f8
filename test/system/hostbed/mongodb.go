package hostbed

// AddMongoDB gives a node of NewContainers the image mongo:8 with conda-forge's server, and MongoDB's tools for the node itself.
func (n *Node) AddMongoDB() {
	n.bed.t.Helper()
	n.AddPrograms("mongodb", "mongodb", "mongo-tools")
	n.Run(`ln -s /opt/mongodb/bin/mongo[a-z][a-z]* /usr/local/bin
		cd "$(mktemp -d)"; mkdir -p bin data/db; mkdir -m 1777 tmp; chown 999:999 data/db; chmod 755 .
		cp /bin/busybox bin; ln -s busybox bin/sh
		cp -L --parents /opt/mongodb/bin/mongod $(ldd /opt/mongodb/bin/mongod | grep -o '/[^ ]*' | sed 's,/bin/[.][.]/,/,' | sort -u) .
		tar -c . | docker import -c 'USER 999' -c 'VOLUME /data/db' -c 'ENTRYPOINT ["/opt/mongodb/bin/mongod", "--bind_ip_all"]' - mongo:8`)
}
