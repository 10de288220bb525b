# Cases for `promtool test rules`. Each alert has a peer `bad` for which it fires, and a peer `good` that looks similar.
rule_files: [../../packaging/chart/monitoring/alerts.yaml]
evaluation_interval: 1m
tests:
  - name: A peer that is down, and a target that never was a peer
    interval: 1m
    input_series:
      - {series: 'up{instance="bad"}', values: 1 1 0x20}
      - {series: 'grapevine_troubles{instance="bad", component="ledger"}', values: 0 0 stale}
      - {series: 'up{instance="good"}', values: 1 1 0x20}
    promql_expr_test:
      - expr: count by (alertname, instance) (ALERTS{alertstate="firing"})
        eval_time: 20m
        exp_samples: [{labels: '{alertname="GrapevinePeerDown", instance="bad"}', value: 1}]

  - name: Targets that vanish, one that gets a new address, and unready peers with and without a channel
    interval: 1m
    input_series:
      - {series: 'grapevine_ready{job="some", instance="1"}', values: 1x10}
      - {series: 'grapevine_ready{job="some", instance="2"}', values: 1 1 stale}
      - {series: 'grapevine_ready{job="all", instance="3"}', values: 1 1 stale}
      - {series: 'grapevine_ready{job="good", instance="4"}', values: 1 1 stale}
      - {series: 'grapevine_ready{job="good", instance="5"}', values: _ _ _ 1x7}
      - {series: 'grapevine_ready{job="left", instance="6"}', values: 0x10}
      - {series: 'grapevine_ready{job="unready", instance="7"}', values: 0x10}
      - {series: 'grapevine_serving_state{job="unready", instance="7", channel="a", state="stalled"}', values: 1x10}
    promql_expr_test:
      - expr: count by (alertname, job) (ALERTS{alertstate="firing"})
        eval_time: 10m
        exp_samples:
          - {labels: '{alertname="GrapevinePeersMissing", job="some"}', value: 1}
          - {labels: '{alertname="GrapevinePeersMissing", job="all"}', value: 1}
          - {labels: '{alertname="GrapevineNoPeerReady", job="unready"}', value: 1}

  - name: Lasting and short lacks of channels and chaincodes, failing calls, and refusals by a chaincode
    interval: 1m
    input_series:
      - {series: 'grapevine_declared_channel_missing{instance="bad", channel="a"}', values: 1x10}
      - {series: 'grapevine_declared_channel_missing{instance="good", channel="a"}', values: 0x8 1 1}
      - {series: 'grapevine_unreachable_chaincodes{instance="bad", channel="a"}', values: 1x10}
      - {series: 'grapevine_unreachable_chaincodes{instance="good", channel="a"}', values: 0x8 1 1}
      - {series: 'chaincode_launch_failures{instance="launches"}', values: 0+1x10}
      - {series: 'grpc_server_unary_requests_completed{instance="bad", service="gateway_Gateway", code="OK"}', values: 0+90x10}
      - {series: 'grpc_server_unary_requests_completed{instance="bad", service="gateway_Gateway", code="Unavailable"}', values: 0+10x10}
      - {series: 'grpc_server_unary_requests_completed{instance="good", service="gateway_Gateway", code="Aborted"}', values: 0+99x10}
      - {series: 'grpc_server_unary_requests_completed{instance="good", service="gateway_Gateway", code="Unavailable"}', values: 0+1x10}
    promql_expr_test:
      - expr: count by (alertname, instance) (ALERTS{alertstate="firing"})
        eval_time: 10m
        exp_samples:
          - {labels: '{alertname="GrapevineDeclaredChannelMissing", instance="bad"}', value: 1}
          - {labels: '{alertname="GrapevineChaincodeUnreachable", instance="bad"}', value: 1}
          - {labels: '{alertname="GrapevineChaincodeUnreachable", instance="launches"}', value: 1}
          - {labels: '{alertname="GrapevineCallsFail", instance="bad"}', value: 1}

  - name: Troubles that last, and disputes at once
    interval: 1m
    input_series:
      - {series: 'grapevine_troubles{instance="bad", component="ledger"}', values: 0 1x3}
      - {series: 'grapevine_troubles{instance="good", component="ledger"}', values: 0 0 0 1 1}
      - {series: 'grapevine_state_disputed{instance="bad", channel="a"}', values: 0 0 0 0 1}
      - {series: 'grapevine_state_disputed{instance="good", channel="a"}', values: 0x4}
      - {series: 'grapevine_state_differing_peers{instance="bad", channel="a"}', values: 0 0 0 0 2}
      - {series: 'grapevine_state_differing_peers{instance="bad", channel="b"}', values: 0 0 0 0 1}
      - {series: 'grapevine_state_differing_peers{instance="good", channel="a"}', values: 0x4}
    promql_expr_test:
      - expr: count by (alertname, instance) (ALERTS{alertstate="firing"})
        eval_time: 4m
        exp_samples:
          - {labels: '{alertname="GrapevineTrouble", instance="bad"}', value: 1}
          - {labels: '{alertname="GrapevineStateDisputed", instance="bad"}', value: 1}
          - {labels: '{alertname="GrapevineStateDiffers", instance="bad"}', value: 1}

  - name: Certificates with six and with eight days left
    interval: 1m
    input_series:
      - {series: 'grapevine_certificate_expiration_timestamp_seconds{instance="bad", use="tls"}', values: 518400x2}
      - {series: 'grapevine_certificate_expiration_timestamp_seconds{instance="good", use="tls"}', values: 691200x2}
    alert_rule_test:
      - alertname: GrapevineCertificateExpires
        eval_time: 1m
        exp_alerts:
          - exp_labels: {severity: warning, instance: bad, use: tls}
            exp_annotations: {summary: The tls certificate of bad has less than a week left.}

  - name: No leader, two static leaders, and an elected one
    interval: 1m
    input_series:
      - {series: 'gossip_leader_election_leader{organization="bad", instance="1", channel="a"}', values: 0x10}
      - {series: 'gossip_leader_election_leader{organization="static", instance="2", channel="a"}', values: 1x10}
      - {series: 'gossip_leader_election_leader{organization="static", instance="3", channel="a"}', values: 1x10}
      - {series: 'gossip_leader_election_leader{organization="good", instance="4", channel="a"}', values: 1x10}
      - {series: 'gossip_leader_election_leader{organization="good", instance="5", channel="a"}', values: 0x10}
    promql_expr_test:
      - expr: count by (alertname, organization) (ALERTS{alertstate="firing"})
        eval_time: 10m
        exp_samples: [{labels: '{alertname="GrapevineNoLeader", organization="bad"}', value: 1}]

  - name: A leader and a follower without an orderer
    interval: 1m
    input_series:
      - {series: 'gossip_leader_election_leader{instance="bad", channel="a"}', values: 1x10}
      - {series: 'grapevine_deliver_connected{instance="bad", channel="a"}', values: 0x10}
      - {series: 'gossip_leader_election_leader{instance="good", channel="a"}', values: 0x10}
      - {series: 'grapevine_deliver_connected{instance="good", channel="a"}', values: 0x10}
    promql_expr_test:
      - expr: count by (alertname, instance) (ALERTS{alertstate="firing"})
        eval_time: 10m
        exp_samples: [{labels: '{alertname="GrapevineOrderersUnreachable", instance="bad"}', value: 1}]

  - name: Validation that falls behind, and validation that is always a few blocks late
    interval: 1m
    input_series:
      - {series: 'ledger_blockchain_height{instance="bad", channel="a"}', values: 100+100x20}
      - {series: 'grapevine_judged_height{instance="bad", channel="a"}', values: 100+10x20}
      - {series: 'ledger_blockchain_height{instance="good", channel="a"}', values: 100+100x20}
      - {series: 'grapevine_judged_height{instance="good", channel="a"}', values: 95+100x20}
    promql_expr_test:
      - expr: count by (alertname, instance) (ALERTS{alertstate="firing"})
        eval_time: 20m
        exp_samples: [{labels: '{alertname="GrapevineValidationBehind", instance="bad"}', value: 1}]

  - name: Blocks that are shown a minute late, and blocks that wait only for a moment
    interval: 15s
    input_series:
      - {series: 'grapevine_judged_height{instance="bad", channel="a"}', values: 100+10x20}
      - {series: 'grapevine_shown_height{instance="bad", channel="a"}', values: 60+10x20}
      - {series: 'grapevine_judged_height{instance="good", channel="a"}', values: 100+10x20}
      - {series: 'grapevine_shown_height{instance="good", channel="a"}', values: 99+10x20}
    promql_expr_test:
      - expr: count by (alertname, instance) (ALERTS{alertstate="firing"})
        eval_time: 5m
        exp_samples: [{labels: '{alertname="GrapevineBlocksWaitForPrivateData", instance="bad"}', value: 1}]

  - name: A channel that does not serve for changing reasons, and one that has caught up
    interval: 1m
    input_series:
      - {series: 'grapevine_serving_state{instance="bad", channel="a", state="catchingUp"}', values: 1x9 0x10}
      - {series: 'grapevine_serving_state{instance="bad", channel="a", state="stalled"}', values: 0x9 1x10}
      - {series: 'grapevine_serving_state{instance="good", channel="a", state="catchingUp"}', values: 1x2 0x17}
      - {series: 'grapevine_serving_state{instance="good", channel="a", state="serving"}', values: 0x2 1x17}
    promql_expr_test:
      - expr: count by (alertname, instance) (ALERTS{alertstate="firing"})
        eval_time: 20m
        exp_samples: [{labels: '{alertname="GrapevineChannelNotServing", instance="bad"}', value: 1}]

  - name: Private data that stays missing, and old gaps
    interval: 1m
    input_series:
      - {series: 'gossip_privdata_missing{instance="bad", channel="a"}', values: 0x30 2x40}
      - {series: 'gossip_privdata_missing{instance="good", channel="a"}', values: 50x65 60x5}
    promql_expr_test:
      - expr: count by (alertname, instance) (ALERTS{alertstate="firing"})
        eval_time: 70m
        exp_samples: [{labels: '{alertname="GrapevinePrivateDataMissing", instance="bad"}', value: 1}]

  - name: Disks that are nearly full or fill fast, and new and old repairs
    interval: 1m
    input_series:
      - {series: 'grapevine_disk_free_bytes{instance="bad"}', values: 90x70}
      - {series: 'grapevine_disk_size_bytes{instance="bad"}', values: 1000x70}
      - {series: 'grapevine_disk_free_bytes{instance="fast"}', values: 450-1x70}
      - {series: 'grapevine_disk_size_bytes{instance="fast"}', values: 1000x70}
      - {series: 'grapevine_disk_free_bytes{instance="good"}', values: 200x70}
      - {series: 'grapevine_disk_size_bytes{instance="good"}', values: 1000x70}
      - {series: 'grapevine_blocks_repaired{instance="bad", channel="a"}', values: _x50 1x20}
      - {series: 'grapevine_blocks_repaired{instance="good", channel="a"}', values: 1x70}
    promql_expr_test:
      - expr: count by (alertname, instance) (ALERTS{alertstate="firing"})
        eval_time: 70m
        exp_samples:
          - {labels: '{alertname="GrapevineDiskFillsUp", instance="bad"}', value: 1}
          - {labels: '{alertname="GrapevineDiskFillsUp", instance="fast"}', value: 1}
          - {labels: '{alertname="GrapevineBlocksRepaired", instance="bad"}', value: 1}

  - name: Members that flap, and a rolling restart of a hundred
    interval: 1m
    input_series:
      - {series: 'gossip_membership_resurrections{instance="bad"}', values: 0+2x15}
      - {series: 'gossip_membership_alive{instance="bad"}', values: 4x15}
      - {series: 'gossip_membership_resurrections{instance="good"}', values: 0+10x10 100x5}
      - {series: 'gossip_membership_alive{instance="good"}', values: 100x15}
    promql_expr_test:
      - expr: count by (alertname, instance) (ALERTS{alertstate="firing"})
        eval_time: 15m
        exp_samples: [{labels: '{alertname="GrapevineMembersFlap", instance="bad"}', value: 1}]

  - name: Steady and single overflows, and the open files of a peer and of another program
    interval: 1m
    input_series:
      - {series: 'gossip_comm_overflow_count{instance="bad"}', values: 0+1x20}
      - {series: 'gossip_comm_overflow_count{instance="good"}', values: 0x17 500x3}
      - {series: 'grapevine_troubles{instance="bad", component="ledger"}', values: 0x20}
      - {series: 'process_open_fds{instance="bad"}', values: 900x20}
      - {series: 'process_max_fds{instance="bad"}', values: 1024x20}
      - {series: 'process_open_fds{instance="good"}', values: 900x20}
      - {series: 'process_max_fds{instance="good"}', values: 1024x20}
    promql_expr_test:
      - expr: count by (alertname, instance) (ALERTS{alertstate="firing"})
        eval_time: 20m
        exp_samples:
          - {labels: '{alertname="GrapevineMessagesDropped", instance="bad"}', value: 1}
          - {labels: '{alertname="GrapevineFewFileDescriptors", instance="bad"}', value: 1}
