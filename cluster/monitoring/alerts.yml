# Alerts with `severity: page` need immediate attention. Those with `severity: ticket` can wait until morning. Each action says what to check first.
groups:
  - name: kitchen
    rules:
      - alert: BrigadeHeadline
        # A replica that is cut off reports an alarm even if the others are cooking.
        expr: max by (kitchen, text) (brigade_headline_level == 2) unless on (kitchen) (brigade_headline_level < 2)
        for: 15s
        labels: { severity: page }
        annotations:
          summary: "Kitchen {{ $labels.kitchen }}: {{ $labels.text }}"
          action: "Tell the kitchen's staff, then run brigade ctl status"
      - alert: BrigadeNobodyInCharge
        expr: sum by (kitchen) (brigade_in_charge) == 0
        for: 15s
        labels: { severity: page }
        annotations:
          summary: "Kitchen {{ $labels.kitchen }}: no replica is in charge, so devices get no instructions"
          action: "Run brigade ctl cluster status. A majority of the replicas and at least one broker must be running"
      - alert: BrigadeStandstill
        expr: max by (kitchen) (brigade_under_control) == 0
        for: 15s
        labels: { severity: page }
        annotations:
          summary: "Kitchen {{ $labels.kitchen }}: the devices obey no controller"
          action: "Run brigade ctl status, which names the cause"
      - alert: BrigadeOutOfOrder
        expr: |
          max by (kitchen, stage) (brigade_capacity_up{stage!="inspect"}) == 0 and max by (kitchen, stage) (brigade_capacity) > 0
            unless on (kitchen) brigade_closed == 1
        for: 30s
        labels: { severity: page }
        annotations:
          summary: "Kitchen {{ $labels.kitchen }}: no device can {{ $labels.stage }}"
          action: "Run brigade ctl devices list, and repair devices that are LOST, STUCK or QUARANTINED"
      - alert: BrigadeDegraded
        expr: max by (kitchen, stage) (brigade_capacity_up) < max by (kitchen, stage) (brigade_capacity) unless on (kitchen) brigade_closed == 1
        for: 10m
        labels: { severity: ticket }
        annotations:
          summary: "Kitchen {{ $labels.kitchen }}: some devices for the stage {{ $labels.stage }} are not working (working lanes: {{ $value }})"
          action: "Run brigade ctl devices list, and repair the devices that are not working"
      - alert: BrigadeDeviceQuarantined
        expr: max by (kitchen, kind) (brigade_devices{state="QUARANTINED"}) > 0
        for: 1m
        labels: { severity: ticket }
        annotations:
          summary: "Kitchen {{ $labels.kitchen }}: quarantined devices of the kind {{ $labels.kind }}: {{ $value }}"
          action: "Run brigade ctl devices show ID to see what failed. After the repair, run brigade ctl devices release ID"
      - alert: BrigadeDeviceSlower
        # Each device is compared with its own last week. A bake takes as long as its timer says.
        expr: |
          max by (kitchen, device, action) (avg_over_time(brigade_device_pace_ratio{action!="bake"}[1h]))
            > 1.15 * max by (kitchen, device, action) (quantile_over_time(0.5, brigade_device_pace_ratio[7d]))
        for: 1h
        labels: { severity: ticket }
        annotations:
          summary: "Kitchen {{ $labels.kitchen }}: {{ $labels.device }} has become slower at the action {{ $labels.action }}"
          action: "Run brigade ctl report to compare its step times with those of earlier weeks, and have it serviced"
      - alert: BrigadeDeviceFailsOften
        expr: |
          max by (kitchen, device) (increase(brigade_device_failures_total[1d])) >= 3
          and max by (kitchen, device) (increase(brigade_device_failures_total[1d]))
            > 0.005 * max by (kitchen, device) (increase(brigade_device_steps_total[1d]))
        labels: { severity: ticket }
        annotations:
          summary: "Kitchen {{ $labels.kitchen }}: {{ $labels.device }} has failed in more than one of 200 steps for a day"
          action: "Run brigade ctl report to see what went wrong, and have it serviced"
      - alert: BrigadeIncidentWaits
        expr: max by (kitchen) (brigade_incidents_open) > 0
        for: 2m
        labels: { severity: page }
        annotations:
          summary: "Kitchen {{ $labels.kitchen }}: questions waiting for a person: {{ $value }}"
          action: "Run brigade ctl incidents list, then answer with brigade ctl incidents decide"
      - alert: BrigadePromisesBroken
        expr: |
          max by (kitchen) (increase(brigade_promises_total{promise="broken"}[1h])) > 5
          and max by (kitchen) (increase(brigade_promises_total{promise="broken"}[1h]))
            > 0.1 * max by (kitchen) (increase(brigade_promises_total{promise="kept"}[1h]))
        labels: { severity: ticket }
        annotations:
          summary: "Kitchen {{ $labels.kitchen }}: in the last hour, there was more than one late order for every ten orders on time"
          action: "Run brigade ctl status to see the bottleneck, and how close the kitchen is to its limit"
      - alert: BrigadePizzasThrownAway
        expr: |
          max by (kitchen) (increase(brigade_pizzas_discarded_total[1h])) > 5
          and max by (kitchen) (increase(brigade_pizzas_discarded_total[1h]))
            > 0.05 * max by (kitchen) (increase(brigade_pizzas_packed_total[1h]))
        labels: { severity: ticket }
        annotations:
          summary: "Kitchen {{ $labels.kitchen }}: pizzas discarded in the last hour: {{ $value }}"
          action: "Run brigade ctl report to see why each pizza was discarded"
      - alert: BrigadeOrdersFailed
        expr: max by (kitchen) (increase(brigade_orders_total{status="failed"}[15m])) > 0
        labels: { severity: page }
        annotations:
          summary: "Kitchen {{ $labels.kitchen }}: orders that failed in the last 15 minutes: {{ $value }}"
          action: "Run brigade ctl orders list --status failed"

  - name: replicas
    rules:
      - alert: BrigadeReplicaDown
        expr: up{job="brigade"} == 0
        for: 30s
        labels: { severity: ticket }
        annotations:
          summary: "Kitchen {{ $labels.kitchen }}: replica {{ $labels.instance }} is not responding"
          action: "Run systemctl status brigade on the replica's machine. The kitchen keeps cooking as long as a majority of the replicas is running"
      - alert: BrigadeNoMajority
        expr: sum by (kitchen) (up{job="brigade"}) <= count by (kitchen) (up{job="brigade"}) / 2
        for: 15s
        labels: { severity: page }
        annotations:
          summary: "Kitchen {{ $labels.kitchen }}: fewer than a majority of the replicas are responding (responding: {{ $value }})"
          action: "Start another replica. If its disk is lost, see docs/operate/replicas.md"
      - alert: BrigadeKitchenMissing
        # Prometheus forgets the nodes when it restarts, and a dead kitchen can't list them again. No other rule would then fire.
        expr: >
          absent(up{job="brigade"})
            or group by (kitchen) (last_over_time(up{job="brigade"}[1d])) unless on (kitchen) up{job="brigade"}
        for: 2m
        labels: { severity: page }
        annotations:
          summary: 'Prometheus knows no node of {{ or $labels.kitchen "any kitchen" }}'
          action: "Check that the kitchen runs, and that Prometheus can resolve its name. See docs/operate/alerts.md"
      - alert: BrigadeReplicaLags
        expr: max by (kitchen, node) (brigade_raft_lag_entries) > 2000
        for: 1m
        labels: { severity: ticket }
        annotations:
          summary: "Kitchen {{ $labels.kitchen }}: node {{ $labels.node }} is {{ $value }} log entries behind"
          action: "Check this node's load, disk and network. Until it catches up, the failure of another node can stop the kitchen"
      - alert: BrigadeClockSuspect
        expr: max by (kitchen) (brigade_clock_suspect) == 1
        for: 1m
        labels: { severity: ticket }
        annotations:
          summary: "Kitchen {{ $labels.kitchen }}: a replica's clock may be wrong, which would affect the times in food-safety records"
          action: "Read /readyz on each replica, and run chronyc tracking on its machine"
      - alert: BrigadeLeadershipUnsteady
        expr: sum by (kitchen) (increase(brigade_tenures_total[10m])) > 5
        labels: { severity: ticket }
        annotations:
          summary: "Kitchen {{ $labels.kitchen }}: the node in charge changed {{ $value }} times in ten minutes"
          action: "Check the replicas' machines for a slow disk, an overloaded processor or network problems. See docs/operate/runbook.md"
      - alert: BrigadeStorageLow
        expr: max by (kitchen, instance) (brigade_storage_low) == 1
        for: 1m
        labels: { severity: page }
        annotations:
          summary: "Kitchen {{ $labels.kitchen }}: the disk of {{ $labels.instance }} is nearly full, so this replica accepts no new orders"
          action: "Free up space in data_dir"
      - alert: BrigadeStorageFillsUp
        expr: predict_linear(brigade_storage_free_bytes[6h], 86400) < 0
        for: 30m
        labels: { severity: ticket }
        annotations:
          summary: "Kitchen {{ $labels.kitchen }}: the disk of {{ $labels.instance }} will be full within a day"
          action: "Free up space in data_dir"
      - alert: BrigadeBrokerLost
        expr: min by (kitchen, broker) (brigade_broker_connected and on (kitchen, instance) brigade_in_charge == 1) == 0
        for: 30s
        labels: { severity: ticket }
        annotations:
          summary: "Kitchen {{ $labels.kitchen }}: the node in charge has no connection to the broker {{ $labels.broker }}"
          action: "Run systemctl status brigade on the broker's machine, or systemctl status mosquitto if you installed by hand. In the meantime, devices use another broker"
      - alert: BrigadeCertificateEnds
        expr: brigade_certificate_expiry_timestamp_seconds - time() < 30 * 86400
        labels: { severity: ticket }
        annotations:
          summary: "{{ $labels.instance }}: the certificate {{ $labels.path }} expires in {{ $value | humanizeDuration }}"
          action: "Run brigade doctor on that node, because its renewal has failed. If you installed by hand, run brigade certs issue. If it expires, clients or other replicas can't connect"
      - alert: BrigadeBackupLate
        expr: time() - brigade_backup_last_success_timestamp_seconds > 2 * brigade_backup_interval_seconds
        for: 30m
        labels: { severity: ticket }
        annotations:
          summary: "{{ $labels.instance }}: the last backup of kitchen {{ $labels.kitchen }} is {{ $value | humanizeDuration }} old"
          action: "Look for the reason in the replica's log, and check the free space in backup.dir. See docs/operate/backups.md"
      - alert: BrigadeBackupNotCopied
        expr: |
          time() - max by (job, kitchen) (brigade_backup_last_copy_timestamp_seconds)
            > 2 * max by (job, kitchen) (brigade_backup_interval_seconds)
        for: 30m
        labels: { severity: ticket }
        annotations:
          summary: "No recent backup of {{ or $labels.kitchen $labels.job }} has been copied to another place"
          action: "Set backup.copy_command, or look in the log for the reason why it fails. See docs/operate/backups.md"
      - alert: BrigadeApiFails
        expr: |
          sum by (kitchen) (rate(brigade_http_requests_total{status=~"5.."}[5m]))
            > 0.05 * sum by (kitchen) (rate(brigade_http_requests_total[5m]))
        for: 5m
        labels: { severity: ticket }
        annotations:
          summary: "Kitchen {{ $labels.kitchen }}: more than 5% of API requests are failing"
          action: "Read the replicas' logs"

  - name: backend
    rules:
      - alert: BrigadeBackendDown
        expr: up{job="brigade-backend"} == 0
        for: 30s
        labels: { severity: page }
        annotations:
          summary: "The main backend at {{ $labels.instance }} is not responding"
          action: "Check the backend's log and database. In the meantime, kitchens finish their orders and accept local ones"
      - alert: BrigadeKitchenUnreachable
        expr: max by (status) (brigade_backend_kitchens{status=~"unreachable|out_of_order"}) > 0
        for: 1m
        labels: { severity: page }
        annotations:
          summary: "Kitchens with the status {{ $labels.status }}: {{ $value }}"
          action: "Open the main backend's page to see which kitchens are affected"
      - alert: BrigadeFeedWaits
        expr: max by (kitchen) (brigade_feed_waiting) > 1000
        for: 10m
        labels: { severity: ticket }
        annotations:
          summary: "Kitchen {{ $labels.kitchen }}: outcomes waiting for the main backend: {{ $value }}"
          action: "Check whether the kitchen can reach the backend. brigade ctl status shows the connection's state"
      - alert: BrigadeFeedDropped
        expr: max by (kitchen) (increase(brigade_feed_dropped_total[1h])) > 0
        labels: { severity: page }
        annotations:
          summary: "Kitchen {{ $labels.kitchen }}: status changes and escalations dropped because too many were waiting for the main backend: {{ $value }}"
          action: "Check the connection to the backend. Final results of orders are never dropped; the backend gets them once it is connected again"
