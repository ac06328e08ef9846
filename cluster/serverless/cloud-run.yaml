# The main backend on Cloud Run. See docs/operate/backend.md. This file has not been run at the provider.
#
# Build the image with `make image`, and push it. Store the database's URL and an operator_token as secrets. Then:
#
#   gcloud run services replace cloud-run.yaml
#   gcloud run services add-iam-policy-binding brigade-backend --member allUsers --role roles/run.invoker
#   gcloud scheduler jobs create http brigade-tick --schedule '* * * * *' --uri "$URL/v1/ticks" --headers "Authorization=Bearer $TOKEN"
#
# The service is public, because the backend checks its own tokens.
apiVersion: serving.knative.dev/v1
kind: Service
metadata:
  name: brigade-backend
spec:
  template:
    metadata:
      annotations:
        autoscaling.knative.dev/minScale: "0"
        # Five instances of four connections each fit into the smallest hosted databases.
        autoscaling.knative.dev/maxScale: "5"
    spec:
      timeoutSeconds: 90
      containers:
        - image: IMAGE
          args: [backend, --listen, "0.0.0.0:8080"]
          ports: [{ containerPort: 8080 }]
          resources: { limits: { cpu: "1", memory: 512Mi } }
          startupProbe: { httpGet: { path: /readyz } }
          env:
            - { name: BRIGADE_BACKEND_SERVERLESS, value: "true" }
            - { name: BRIGADE_BACKEND_CONNECTIONS, value: "4" }
            - name: BRIGADE_BACKEND_DATABASE
              valueFrom: { secretKeyRef: { name: brigade-database, key: latest } }
            - name: BRIGADE_BACKEND_OPERATOR_TOKEN
              valueFrom: { secretKeyRef: { name: brigade-operator-token, key: latest } }
