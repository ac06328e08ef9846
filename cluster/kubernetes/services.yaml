# The API and the web page, served by the pods that are ready.
apiVersion: v1
kind: Service
metadata: { name: brigade }
spec:
  selector: { app.kubernetes.io/name: brigade }
  ports:
    - { name: api, port: 7400, targetPort: api, appProtocol: https }
---
# A host name for each pod. Pods become ready only after an election, so they must find each other before that.
apiVersion: v1
kind: Service
metadata: { name: brigade-peers }
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: { app.kubernetes.io/name: brigade }
  ports:
    - { name: peer, port: 7300, targetPort: peer }
    - { name: api, port: 7400, targetPort: api }
---
# The brokers share no messages, so each needs its own address.
apiVersion: v1
kind: Service
metadata: { name: brigade-broker-1 }
spec:
  type: LoadBalancer
  publishNotReadyAddresses: true
  selector: { statefulset.kubernetes.io/pod-name: brigade-1 }
  ports:
    - { name: mqtt, port: 8883, targetPort: mqtt }
---
apiVersion: v1
kind: Service
metadata: { name: brigade-broker-2 }
spec:
  type: LoadBalancer
  publishNotReadyAddresses: true
  selector: { statefulset.kubernetes.io/pod-name: brigade-2 }
  ports:
    - { name: mqtt, port: 8883, targetPort: mqtt }
---
apiVersion: v1
kind: Service
metadata: { name: brigade-broker-3 }
spec:
  type: LoadBalancer
  publishNotReadyAddresses: true
  selector: { statefulset.kubernetes.io/pod-name: brigade-3 }
  ports:
    - { name: mqtt, port: 8883, targetPort: mqtt }
