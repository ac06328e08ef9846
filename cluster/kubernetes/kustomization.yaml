apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources: [services.yaml, statefulset.yaml]

images:
  - { name: brigade, newName: registry.example/brigade, newTag: 0.7.0 }

# Changing the configuration changes the ConfigMap's name, so each pod keeps the old one until it is replaced: see README.md.
configMapGenerator:
  - { name: brigade, files: [kitchen.toml] }

# Secrets keep their names, so that running pods receive new certificates and device keys. The CAs' keys are not uploaded.
secretGenerator:
  - name: brigade-shared
    options: { disableNameSuffixHash: true }
    files: [admin-token, certs/cluster-secret, mosquitto/nodes/signing-key, mosquitto/brigade.passwd, mosquitto/brigade.acl]
  - name: brigade-node-1
    options: { disableNameSuffixHash: true }
    files:
      - password=mosquitto/nodes/password-1
      - certs/node-1/ca.pem
      - certs/node-1/node.pem
      - certs/node-1/node.key
      - certs/node-1/peers-ca.pem
      - certs/node-1/peer.pem
      - certs/node-1/peer.key
  - name: brigade-node-2
    options: { disableNameSuffixHash: true }
    files:
      - password=mosquitto/nodes/password-2
      - certs/node-2/ca.pem
      - certs/node-2/node.pem
      - certs/node-2/node.key
      - certs/node-2/peers-ca.pem
      - certs/node-2/peer.pem
      - certs/node-2/peer.key
  - name: brigade-node-3
    options: { disableNameSuffixHash: true }
    files:
      - password=mosquitto/nodes/password-3
      - certs/node-3/ca.pem
      - certs/node-3/node.pem
      - certs/node-3/node.key
      - certs/node-3/peers-ca.pem
      - certs/node-3/peer.pem
      - certs/node-3/peer.key
