# Gives each pod its name in the DNS.
apiVersion: v1
kind: Service
metadata:
  name: troupe-nodes
  labels:
    app.kubernetes.io/name: troupe
spec:
  clusterIP: None
  # A node gets ready only when it has found the others.
  publishNotReadyAddresses: true
  selector:
    app.kubernetes.io/name: troupe
  ports:
    - name: link
      port: 7400
      targetPort: link
    # The map of Redis Cluster names each pod with this port.
    - name: resp-cluster
      port: 6401
      targetPort: resp-cluster
---
# For clients. It has only pods that are ready.
apiVersion: v1
kind: Service
metadata:
  name: troupe
  labels:
    app.kubernetes.io/name: troupe
spec:
  selector:
    app.kubernetes.io/name: troupe
  ports:
    - name: resp
      port: 6400
      targetPort: resp
    # For applications that expect one plain Redis.
    - name: redis
      port: 6455
      targetPort: redis
    - name: resp-cluster
      port: 6401
      targetPort: resp-cluster
    - name: link
      port: 7400
      targetPort: link
    - name: https
      port: 8400
      targetPort: https
