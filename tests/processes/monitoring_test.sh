#!/usr/bin/env bash
# Tests the alerting rules and the dashboard of packaging/chart/monitoring with promtool, and checks that their metrics exist.
#   monitoring_test.sh SOURCE_FOLDER
set -euo pipefail
source=$1
alerts=$source/packaging/chart/monitoring/alerts.yaml cases=$source/tests/processes/monitoring_alerts.yaml
if ! command -v promtool > /dev/null; then
  echo "skipped: promtool is not installed (apt-get install prometheus)"
  exit 77
fi
work=$(mktemp -d)
trap 'rm -r "$work"' EXIT
fail() { echo "$*" >&2; exit 1; }

# The dashboard's queries become recording rules, so that promtool parses them.
node -e '
  const dashboard = JSON.parse(require("fs").readFileSync(process.argv[1]));
  const queries = dashboard.panels.flatMap((panel) => panel.targets ?? []).map((target) => target.expr);
  const rules = queries.map((query, i) => ({ record: "query" + i, expr: query.replaceAll("$" + "__rate_interval", "1m") }));
  console.log(JSON.stringify({ groups: [{ name: "dashboard", rules }] }));
' "$source/packaging/chart/monitoring/dashboard.json" > "$work/dashboard.yaml"
promtool check rules "$alerts" "$work/dashboard.yaml"
promtool test rules "$cases"

# The quantile of a chaincode that nobody calls is NaN, which the panel must leave out.
query=$(grep -o 'histogram_quantile(0.99, .*endorser_proposal_duration_bucket.*", "legend' "$source/packaging/chart/monitoring/dashboard.json" |
  sed -e 's/{job[^}]*}//' -e 's/[$]__rate_interval/5m/' -e 's/", "legend$//')
cat > "$work/idle.yaml" <<YAML
tests:
  - interval: 1m
    input_series:
      - {series: 'endorser_proposal_duration_bucket{chaincode="idle", le="1"}', values: 3x5}
      - {series: 'endorser_proposal_duration_bucket{chaincode="idle", le="+Inf"}', values: 3x5}
      - {series: 'endorser_proposal_duration_bucket{chaincode="slow", le="1"}', values: 0x5}
      - {series: 'endorser_proposal_duration_bucket{chaincode="slow", le="+Inf"}', values: 0+1x5}
    promql_expr_test: [{expr: '$query', eval_time: 5m, exp_samples: [{labels: '{chaincode="slow"}', value: 1}]}]
YAML
promtool test rules "$work/idle.yaml"

while read -r alert; do
  grep -qw "$alert" "$cases" || fail "the alert $alert has no case in $cases"
done < <(sed -n 's/^ *- alert: //p' "$alerts")

# MetricsTableTest compares the table of docs/reference/metrics.md with the program's source.
mapfile -t metrics < <({ grep ' expr: ' "$alerts"; grep -E '"(expr|query)"' "$source/packaging/chart/monitoring/dashboard.json"; } |
  grep -oE '\b[a-z]+(_[a-z]+)+\b\(?' | grep -v -e '($' -e '^validation_code$' | sort -u)
[ ${#metrics[@]} -gt 20 ] || fail "only ${#metrics[@]} metrics were found"
for metric in "${metrics[@]}"; do
  histogram=${metric%_bucket}
  grep -qE "^\| \`($metric\` \||${histogram%_sum}\` \| histogram)" "$source/docs/reference/metrics.md" || fail "there is no metric $metric"
done
echo "all ${#metrics[@]} metrics exist"
