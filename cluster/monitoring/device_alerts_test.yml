# Tests of the alerts about single devices. These compare hours or days, so a long interval is enough, and saves time.
rule_files:
  - alerts.yml

evaluation_interval: 5m

tests:
  - name: A device that slows down or fails is named, but not one that has always been slow
    interval: 1m
    input_series:
      - series: 'brigade_device_pace_ratio{kitchen="k1", device="robot1", action="prep"}'
        values: "1x300 1.3x150"
      - series: 'brigade_device_pace_ratio{kitchen="k1", device="robot2", action="prep"}'
        values: "1.4x450"
      - series: 'brigade_device_steps_total{kitchen="k1", device="robot3"}'
        values: "0+1x450"
      - series: 'brigade_device_failures_total{kitchen="k1", device="robot3"}'
        values: "0+0.05x450"
      - series: 'brigade_device_steps_total{kitchen="k1", device="robot4"}'
        values: "0+10x450"
      - series: 'brigade_device_failures_total{kitchen="k1", device="robot4"}'
        values: "0+0.01x450"
    alert_rule_test:
      - eval_time: 440m
        alertname: BrigadeDeviceSlower
        exp_alerts:
          - exp_labels: { severity: ticket, kitchen: k1, device: robot1, action: prep }
            exp_annotations:
              summary: "Kitchen k1: robot1 has become slower at the action prep"
              action: "Run brigade ctl report to compare its step times with those of earlier weeks, and have it serviced"
      - eval_time: 440m
        alertname: BrigadeDeviceFailsOften
        exp_alerts:
          - exp_labels: { severity: ticket, kitchen: k1, device: robot3 }
            exp_annotations:
              summary: "Kitchen k1: robot3 has failed in more than one of 200 steps for a day"
              action: "Run brigade ctl report to see what went wrong, and have it serviced"
  - name: a standstill pages only if no replica sees the devices obey
    interval: 1m
    input_series:
      - series: 'brigade_under_control{kitchen="k1", instance="a"}'
        values: "0x30"
      - series: 'brigade_under_control{kitchen="k2", instance="b"}'
        values: "0x30"
      - series: 'brigade_under_control{kitchen="k2", instance="c"}'
        values: "1x30"
    alert_rule_test:
      - eval_time: 20m
        alertname: BrigadeStandstill
        exp_alerts:
          - exp_labels: { severity: page, kitchen: k1 }
            exp_annotations:
              summary: "Kitchen k1: the devices obey no controller"
              action: "Run brigade ctl status, which names the cause"
