# Prometheus' alerting rules for Grapevine peers (docs/reference/metrics.md#alerts-and-dashboard).
# If one Prometheus scrapes the peers of several organisations, give each target the label `organization`.
groups:
  - name: grapevine
    rules:
      - alert: GrapevinePeerDown
        # A failed scrape has no metrics, so the target is recognised by those of the last day.
        expr: up == 0 and on (job, instance) max_over_time(grapevine_troubles[1d])
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} does not answer at its operations endpoint."
      - alert: GrapevinePeersMissing
        # A pod without an address is no target, and a restarted one may be another instance, so the peers are counted.
        # The Helm chart replaces the last hour's count by the number in its values.
        expr: max_over_time((count by (job, organization) (grapevine_ready))[1h:1m]) unless count by (job, organization) (grapevine_ready) >= max_over_time((count by (job, organization) (grapevine_ready))[1h:1m])
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "Fewer peers than expected are running."
      - alert: GrapevineNoPeerReady
        expr: sum by (job, organization) (grapevine_ready) == 0 and sum by (job, organization) (grapevine_serving_state) > 0
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "No peer of {{ $labels.job }} is ready for applications."
      - alert: GrapevineDeclaredChannelMissing
        expr: grapevine_declared_channel_missing == 1
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} has not joined its declared channel {{ $labels.channel }}."
          description: "`grapevine node status` gives the cause."
      - alert: GrapevineChaincodeUnreachable
        expr: grapevine_unreachable_chaincodes > 0 or increase(chaincode_launch_failures[2m]) > 0
        for: 3m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} cannot reach or launch a chaincode."
          description: "`grapevine node status` names the chaincode and the cause."
      - alert: GrapevineCallsFail
        # The other codes include refusals by chaincodes and mistakes of clients.
        expr: sum without (service, method, code) (rate(grpc_server_unary_requests_completed{service=~"gateway_Gateway|protos_Endorser",code=~"Unavailable|DeadlineExceeded|ResourceExhausted|FailedPrecondition|Internal"}[5m])) > 0.05 * sum without (service, method, code) (rate(grpc_server_unary_requests_completed{service=~"gateway_Gateway|protos_Endorser"}[5m]))
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "More than 5 % of the applications' calls to {{ $labels.instance }} fail."
      - alert: GrapevineTrouble
        expr: grapevine_troubles > 0
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} reports a trouble of its component {{ $labels.component }}."
          description: "`grapevine node status` and /troubles give the cause and the remedy."
      - alert: GrapevineStateDisputed
        expr: grapevine_state_disputed == 1
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} refuses applications in {{ $labels.channel }}: most others have another world state."
          description: "`grapevine node status` names the first transaction that differs."
      - alert: GrapevineStateDiffers
        expr: grapevine_state_differing_peers > 0 unless grapevine_state_disputed == 1
        labels: {severity: critical}
        annotations:
          summary: "A peer has another world state of {{ $labels.channel }} than {{ $labels.instance }}, which still serves."
          description: "Either may be wrong. `grapevine node status` names the peer and the first block that differs."
      - alert: GrapevineCertificateExpires
        expr: grapevine_certificate_expiration_timestamp_seconds - time() < 7 * 86400
        labels: {severity: warning}
        annotations:
          summary: "The {{ $labels.use }} certificate of {{ $labels.instance }} has less than a week left."
      - alert: GrapevineNoLeader
        # Several leaders are no fault: with `peer.gossip.orgLeader`, every peer is one.
        expr: sum by (organization, channel) (gossip_leader_election_leader) == 0
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "No peer pulls the blocks of {{ $labels.channel }} from the ordering service."
      - alert: GrapevineOrderersUnreachable
        expr: gossip_leader_election_leader == 1 and grapevine_deliver_connected == 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} leads in {{ $labels.channel }}, but no orderer delivers blocks to it."
      - alert: GrapevineValidationBehind
        # The validated height has not reached what was stored five minutes ago.
        expr: grapevine_judged_height < ledger_blockchain_height offset 5m
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} validates the blocks of {{ $labels.channel }} more than five minutes late."
      - alert: GrapevineChannelNotServing
        expr: sum without (state) (grapevine_serving_state{state!="serving"}) > 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} is not ready for the applications of {{ $labels.channel }}."
          description: "`grapevine node status` gives the channel's state and its cause."
      - alert: GrapevinePrivateDataMissing
        expr: min_over_time(gossip_privdata_missing[30m]) > gossip_privdata_missing offset 1h
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} lacks more private data of {{ $labels.channel }} than an hour ago."
      - alert: GrapevineBlocksWaitForPrivateData
        # Applications do not see what was validated 15 seconds ago.
        expr: grapevine_shown_height < grapevine_judged_height offset 15s and grapevine_shown_height < grapevine_judged_height
        for: 15s
        labels: {severity: warning}
        annotations:
          summary: "The applications of {{ $labels.instance }} see the blocks of {{ $labels.channel }} late, because private data does not arrive."
          description: "`grapevine privatedata status` names the data, and `grapevine peers` the peers that are reachable."
      - alert: GrapevineDiskFillsUp
        expr: grapevine_disk_free_bytes < 0.1 * grapevine_disk_size_bytes or predict_linear(grapevine_disk_free_bytes[6h], 86400) < 0 and grapevine_disk_free_bytes < 0.5 * grapevine_disk_size_bytes
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "The disk of {{ $labels.instance }} is 90 % full, or will be full within a day."
          description: "Enlarge the volume. `grapevine node check` estimates what compressed block files would save."
      - alert: GrapevineBlocksRepaired
        # A repair at the start precedes the first scrape.
        expr: grapevine_blocks_repaired > 0 unless grapevine_blocks_repaired == grapevine_blocks_repaired offset 1h
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has repaired damaged blocks of {{ $labels.channel }}; check its disk."
      - alert: GrapevineMembersFlap
        # A rolling restart brings each member back once.
        expr: increase(gossip_membership_resurrections[15m]) > 2 * gossip_membership_alive + 5
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} keeps losing and finding other peers; check the endpoints and firewalls."
      - alert: GrapevineMessagesDropped
        expr: rate(gossip_comm_overflow_count[5m]) > 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} keeps dropping gossip messages, because a send queue is full."
      - alert: GrapevineFewFileDescriptors
        expr: process_open_fds > 0.8 * process_max_fds and on (job, instance) grapevine_troubles
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} uses more than 80 % of its limit of open files."
