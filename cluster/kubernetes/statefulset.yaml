apiVersion: apps/v1
kind: StatefulSet
metadata: { name: brigade }
spec:
  serviceName: brigade-peers
  # Scaling does not change the membership: see docs/operate/replicas.md.
  replicas: 3
  ordinals: { start: 1 }
  # No pod is ready until a majority is running, so the pods must not wait for each other.
  podManagementPolicy: Parallel
  # With Parallel, a rolling update deletes a pod even while another is down, and ignores the disruption budget. See README.md.
  # The null removes the default that an existing StatefulSet has received. Without it, `kubectl apply` fails there.
  updateStrategy: { type: OnDelete, rollingUpdate: null }
  minReadySeconds: 10
  selector:
    matchLabels: { app.kubernetes.io/name: brigade }
  template:
    metadata:
      labels: { app.kubernetes.io/name: brigade }
    spec:
      automountServiceAccountToken: false
      affinity:
        podAntiAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            - topologyKey: kubernetes.io/hostname
              labelSelector:
                matchLabels: { app.kubernetes.io/name: brigade }
      securityContext:
        runAsNonRoot: true
        runAsUser: 7300
        runAsGroup: 7300
        fsGroup: 7300
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile: { type: RuntimeDefault }
      containers:
        - name: controller
          image: brigade
          args: [controller, --config, /etc/brigade/kitchen.toml]
          env:
            - name: BRIGADE_NODE
              valueFrom:
                fieldRef: { fieldPath: "metadata.labels['apps.kubernetes.io/pod-index']" }
            - { name: BRIGADE_TLS__DIR, value: /run/brigade/node-$(BRIGADE_NODE) }
            - { name: BRIGADE_BROKER_USER__PASSWORD_FILE, value: /run/brigade/node-$(BRIGADE_NODE)/password }
          ports:
            - { name: peer, containerPort: 7300 }
            - { name: api, containerPort: 7400 }
            - { name: mqtt, containerPort: 8883 }
          startupProbe:
            httpGet: { path: /livez, port: api, scheme: HTTPS }
            periodSeconds: 2
            failureThreshold: 300
          livenessProbe:
            httpGet: { path: /livez, port: api, scheme: HTTPS }
            timeoutSeconds: 5
          readinessProbe:
            httpGet: { path: /readyz, port: api, scheme: HTTPS }
            periodSeconds: 2
          # There is no CPU limit, because throttling delays heartbeats and causes elections.
          resources:
            requests: { cpu: 500m, memory: 1Gi }
            limits: { memory: 1Gi }
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: { drop: [ALL] }
          volumeMounts:
            - { name: data, mountPath: /var/lib/brigade }
            - { name: tmp, mountPath: /tmp }
            - { name: config, mountPath: /etc/brigade, readOnly: true }
            - { name: shared, mountPath: /run/brigade/shared, readOnly: true }
            - { name: node-1, mountPath: /run/brigade/node-1, readOnly: true }
            - { name: node-2, mountPath: /run/brigade/node-2, readOnly: true }
            - { name: node-3, mountPath: /run/brigade/node-3, readOnly: true }
      volumes:
        - { name: tmp, emptyDir: {} }
        - { name: config, configMap: { name: brigade } }
        - { name: shared, secret: { secretName: brigade-shared, defaultMode: 0440 } }
        - { name: node-1, secret: { secretName: brigade-node-1, defaultMode: 0440 } }
        - { name: node-2, secret: { secretName: brigade-node-2, defaultMode: 0440 } }
        - { name: node-3, secret: { secretName: brigade-node-3, defaultMode: 0440 } }
  volumeClaimTemplates:
    - metadata: { name: data }
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests: { storage: 10Gi }
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: { name: brigade }
spec:
  maxUnavailable: 1
  selector:
    matchLabels: { app.kubernetes.io/name: brigade }
