# Loads the dashboard from cluster/monitoring.
apiVersion: 1
providers:
  - { name: brigade, type: file, disableDeletion: true, options: { path: /var/lib/brigade-dashboards } }
