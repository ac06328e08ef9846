# Tests of the conditions under which alerts fire. Run them with `promtool test rules alerts_test.yml`.
rule_files:
  - alerts.yml

evaluation_interval: 5s

tests:
  - name: BrigadeHeadline fires only if all replicas that respond report an alarm
    interval: 5s
    input_series:
      - series: 'brigade_headline_level{kitchen="k1", instance="a", text="Nobody controls the kitchen."}'
        values: "2x8"
      - series: 'brigade_headline_level{kitchen="k2", instance="b", text="Nobody controls the kitchen."}'
        values: "2x8"
      - series: 'brigade_headline_level{kitchen="k2", instance="c"}'
        values: "0x8"
    alert_rule_test:
      - eval_time: 30s
        alertname: BrigadeHeadline
        exp_alerts:
          - exp_labels: { severity: page, kitchen: k1, text: "Nobody controls the kitchen." }
            exp_annotations:
              summary: "Kitchen k1: Nobody controls the kitchen."
              action: "Tell the kitchen's staff, then run brigade ctl status"

  - name: BrigadeNobodyInCharge fires if no node is in charge, but not during a failover
    interval: 5s
    input_series:
      - series: 'brigade_in_charge{kitchen="k1", instance="a"}'
        values: "1 1 0 0 0 0 0 0 0 0"
      - series: 'brigade_in_charge{kitchen="k1", instance="b"}'
        values: "0 0 0 0 0 0 0 0 0 0"
      - series: 'brigade_in_charge{kitchen="k2", instance="c"}'
        values: "1 1 0 0 0 0 0 0 0 0"
      - series: 'brigade_in_charge{kitchen="k2", instance="d"}'
        values: "0 0 0 1 1 1 1 1 1 1"
    alert_rule_test:
      - eval_time: 15s
        alertname: BrigadeNobodyInCharge
        exp_alerts: []
      - eval_time: 40s
        alertname: BrigadeNobodyInCharge
        exp_alerts:
          - exp_labels: { severity: page, kitchen: k1 }
            exp_annotations:
              summary: "Kitchen k1: no replica is in charge, so devices get no instructions"
              action: "Run brigade ctl cluster status. A majority of the replicas and at least one broker must be running"

  - name: BrigadeOutOfOrder fires if a stage has lost all its devices, but not if it never had any, or is closed
    interval: 5s
    input_series:
      - series: 'brigade_capacity_up{kitchen="k1", instance="a", stage="bake"}'
        values: "0x20"
      - series: 'brigade_capacity{kitchen="k1", instance="a", stage="bake"}'
        values: "4x20"
      - series: 'brigade_capacity_up{kitchen="k1", instance="a", stage="prep"}'
        values: "2x20"
      - series: 'brigade_capacity{kitchen="k1", instance="a", stage="prep"}'
        values: "2x20"
      - series: 'brigade_capacity_up{kitchen="k2", instance="b", stage="bake"}'
        values: "0x20"
      - series: 'brigade_capacity{kitchen="k2", instance="b", stage="bake"}'
        values: "0x20"
      - series: 'brigade_capacity_up{kitchen="k3", instance="c", stage="bake"}'
        values: "0x20"
      - series: 'brigade_capacity{kitchen="k3", instance="c", stage="bake"}'
        values: "4x20"
      - series: 'brigade_closed{kitchen="k3", instance="c"}'
        values: "1x20"
    alert_rule_test:
      - eval_time: 1m
        alertname: BrigadeOutOfOrder
        exp_alerts:
          - exp_labels: { severity: page, kitchen: k1, stage: bake }
            exp_annotations:
              summary: "Kitchen k1: no device can bake"
              action: "Run brigade ctl devices list, and repair devices that are LOST, STUCK or QUARANTINED"

  - name: losing one of three replicas creates a ticket, and losing two creates a page
    interval: 5s
    input_series:
      - series: 'up{job="brigade", kitchen="k1", instance="a"}'
        values: "1x6 0x20"
      - series: 'up{job="brigade", kitchen="k1", instance="b"}'
        values: "0x30"
      - series: 'up{job="brigade", kitchen="k1", instance="c"}'
        values: "1x30"
    alert_rule_test:
      - eval_time: 30s
        alertname: BrigadeNoMajority
        exp_alerts: []
      - eval_time: 30s
        alertname: BrigadeReplicaDown
        exp_alerts:
          - exp_labels: { severity: ticket, job: brigade, kitchen: k1, instance: b }
            exp_annotations:
              summary: "Kitchen k1: replica b is not responding"
              action: "Run systemctl status brigade on the replica's machine. The kitchen keeps cooking as long as a majority of the replicas is running"
      - eval_time: 1m
        alertname: BrigadeNoMajority
        exp_alerts:
          - exp_labels: { severity: page, kitchen: k1 }
            exp_annotations:
              summary: "Kitchen k1: fewer than a majority of the replicas are responding (responding: 1)"
              action: "Start another replica. If its disk is lost, see docs/operate/replicas.md"

  - name: BrigadeKitchenMissing fires for a kitchen whose targets are gone, and for none at all
    interval: 5s
    input_series:
      - series: 'up{job="brigade", kitchen="k1", instance="a"}'
        values: "1x6 stale"
      - series: 'up{job="brigade", kitchen="k2", instance="b"}'
        values: "1x48 stale"
    alert_rule_test:
      - eval_time: 2m
        alertname: BrigadeKitchenMissing
        exp_alerts: []
      - eval_time: 3m
        alertname: BrigadeKitchenMissing
        exp_alerts:
          - &first_missing
            exp_labels: { severity: page, kitchen: k1 }
            exp_annotations:
              summary: "Prometheus knows no node of k1"
              action: &find_kitchen "Check that the kitchen runs, and that Prometheus can resolve its name. See docs/operate/alerts.md"
      - eval_time: 7m
        alertname: BrigadeKitchenMissing
        exp_alerts:
          - *first_missing
          - exp_labels: { severity: page, kitchen: k2 }
            exp_annotations: { summary: "Prometheus knows no node of k2", action: *find_kitchen }
          - exp_labels: { severity: page, job: brigade }
            exp_annotations: { summary: "Prometheus knows no node of any kitchen", action: *find_kitchen }

  - name: BrigadeBrokerLost considers only the connections of the node in charge
    interval: 5s
    input_series:
      - series: 'brigade_in_charge{kitchen="k1", instance="a"}'
        values: "1x20"
      - series: 'brigade_in_charge{kitchen="k1", instance="b"}'
        values: "0x20"
      - series: 'brigade_broker_connected{kitchen="k1", instance="a", broker="mqtt://one"}'
        values: "0x20"
      - series: 'brigade_broker_connected{kitchen="k1", instance="a", broker="mqtt://two"}'
        values: "1x20"
      - series: 'brigade_broker_connected{kitchen="k1", instance="b", broker="mqtt://two"}'
        values: "0x20"
    alert_rule_test:
      - eval_time: 1m
        alertname: BrigadeBrokerLost
        exp_alerts:
          - exp_labels: { severity: ticket, kitchen: k1, broker: "mqtt://one" }
            exp_annotations:
              summary: "Kitchen k1: the node in charge has no connection to the broker mqtt://one"
              action: "Run systemctl status brigade on the broker's machine, or systemctl status mosquitto if you installed by hand. In the meantime, devices use another broker"

  - name: BrigadePromisesBroken fires only if the share of late orders is high
    interval: 1m
    input_series:
      - series: 'brigade_promises_total{kitchen="k1", instance="a", promise="broken"}'
        values: "0+1x70"
      - series: 'brigade_promises_total{kitchen="k1", instance="a", promise="kept"}'
        values: "0+5x70"
      - series: 'brigade_promises_total{kitchen="k2", instance="b", promise="broken"}'
        values: "0+1x70"
      - series: 'brigade_promises_total{kitchen="k2", instance="b", promise="kept"}'
        values: "0+20x70"
    alert_rule_test:
      - eval_time: 65m
        alertname: BrigadePromisesBroken
        exp_alerts:
          - exp_labels: { severity: ticket, kitchen: k1 }
            exp_annotations:
              summary: "Kitchen k1: in the last hour, there was more than one late order for every ten orders on time"
              action: "Run brigade ctl status to see the bottleneck, and how close the kitchen is to its limit"

  - name: BrigadeCertificateEnds fires 30 days before a certificate expires
    interval: 1m
    input_series:
      - series: 'brigade_certificate_expiry_timestamp_seconds{instance="a", path="/c/node.pem"}'
        values: "1728060x5"
      - series: 'brigade_certificate_expiry_timestamp_seconds{instance="b", path="/c/node.pem"}'
        values: "3456000x5"
    alert_rule_test:
      - eval_time: 1m
        alertname: BrigadeCertificateEnds
        exp_alerts:
          - exp_labels: { severity: ticket, instance: a, path: /c/node.pem }
            exp_annotations:
              summary: "a: the certificate /c/node.pem expires in 20d 0h 0m 0s"
              action: "Run brigade doctor on that node, because its renewal has failed. If you installed by hand, run brigade certs issue. If it expires, clients or other replicas can't connect"
