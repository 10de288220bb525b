# shellcheck shell=bash
# Sourced after common.sh: puts peers at sites behind slow lines (README.md#slow-lines).
#
# Each site is a network namespace. Packets are routed by their destination port, so all addresses stay 127.0.0.1.

# Lines change the routing, so they need a network namespace that has nothing but loopback and other lines.
can_have_lines() {
  [ -n "${OWN_NETWORK:-}" ] && [ -w /dev/net/tun ] && command -v python3 > /dev/null &&
    [ "$(ip -brief link | grep -cvE '^(lo|line[0-9]) ')" = 0 ]
}

at_site() { # at_site SITE COMMAND...
  local pid
  read -r pid _ < "$PIDS/site$1"
  nsenter --net --target "$pid" "${@:2}"
}

set_line() { # set_line SITE [mbit=2] [rtt=40] [queue=200] [cut=1] [idle=30]: what is not named gets its default
  echo "${*:2}" > "$STATE/line$1/new" && mv "$STATE/line$1/new" "$STATE/line$1/requested" &&
    poll 30 test ! -e "$STATE/line$1/requested"
}
update_line_bytes() { set_line "$1" "$(cat "$STATE/line$1/settings")"; } # the counts below are otherwise up to 0.1 s old
bytes_to_site() { cut -d ' ' -f 1 "$STATE/line$1/bytes"; }
bytes_from_site() { cut -d ' ' -f 2 "$STATE/line$1/bytes"; }

prepare_routing() { # prepare_routing "FIRST LAST" [COMMAND...]: the ports of outgoing connections; how to get there
  local setting
  for setting in "ip_local_port_range=$1" ip_forward=1 tcp_no_metrics_save=1 \
    conf/{all,default}/{route_localnet=1,accept_local=1,rp_filter=0}; do
    "${@:2}" tee "/proc/sys/net/ipv4/${setting%=*}" <<< "${setting#*=}" > /dev/null || return 1
  done
  [ -z "$("${@:2}" ip rule list pref 0)" ] ||
    printf '%s\n' "link set lo up" "rule add pref 100 lookup local" "rule del pref 0" | "${@:2}" ip -batch -
}

new_site() { # new_site SITE PEER... : SITE is 1 to 8; these peers run there from their next start on
  local site=$1 first=$((60500 + 500 * $1)) free=("${CC_ADDR##*:}") ranges range name port pid
  can_have_lines || { echo "lines need OWN_NETWORK=1, /dev/net/tun and python3" >&2; return 1; }
  ranges=("$first-$((first + 499))")
  mkdir -p "$STATE/line$site" "$STATE/sites"
  for name in "${@:2}"; do
    port=$(port_of "$name")
    ranges+=("$port-$((port + 2))")
    free+=($((port + 2)))
    echo "$site" > "$STATE/sites/$name"
  done
  : > "$STATE/line$site/settings"
  (launch "site$site" unshare --net tail -f /dev/null)
  (launch "line$site" python3 "$HERE/line.py" "line$site" uplink "$STATE/line$site" "${free[@]}")
  read -r pid _ < "$PIDS/site$site"
  { poll 30 test -f "$STATE/line$site/bytes" && poll 30 test ! "/proc/$pid/ns/net" -ef /proc/self/ns/net; } ||
    { tail -n 3 "$LOGS"/{site,line}"$site.log" >&2; return 1; }
  prepare_routing "32768 60999" && prepare_routing "${ranges[0]/-/ }" at_site "$site" && ip link set uplink netns "$pid" || return 1
  {
    echo "address add 192.0.2.1 dev lo"
    echo "link set uplink up txqueuelen 10000"
    echo "route add default dev uplink src 127.0.0.1 congctl cubic table 1"
    for range in "${ranges[@]}"; do echo "rule add pref 1 dport $range lookup local"; done
    echo "rule add pref 2 iif lo ipproto tcp lookup 1"
  } | at_site "$site" ip -batch - || return 1
  {
    echo "link set line$site up txqueuelen 10000"
    echo "route add default dev line$site src 127.0.0.1 congctl cubic table $site"
    for range in "${ranges[@]}"; do echo "rule add pref $site ipproto tcp dport $range lookup $site"; done
  } | ip -batch -
}

remove_site() { # remove_site SITE: stop its peers first
  ip rule flush table "$1"
  stop_one "line$1"
  stop_one "site$1"
  grep -lx "$1" "$STATE"/sites/* | xargs -r rm
  rm -r "$STATE/line$1"
}
