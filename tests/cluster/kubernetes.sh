# shellcheck shell=bash
# Sourced within isolated.sh: a Kubernetes of one node, with local images and volumes. Its files are below $work.
: "${work:?}"
export KUBECONFIG=$work/kubeconfig

# daemon NAME COMMAND...
daemon() { "${@:2}" >"$work/logs/$1.log" 2>&1 </dev/null & }

# await_line NAME PATTERN: waits for that line in a daemon's log.
await_line() {
  local lines
  exec {lines}< <(exec timeout 300 tail -n +1 -F "$work/logs/$1.log" 2>/dev/null 3>&-)  # Descriptor 3 feeds the clients.
  grep -q -m 1 -E "$2" <&"$lines" || fail "$1 has not said '$2'"
  exec {lines}<&-
}

# add_libraries ROOT PROGRAM...: copies the libraries of these programs into an image's folder.
add_libraries() {
  local library place
  for library in $(ldd "${@:2}" | grep -oP '(?<=\s)/\S+'); do
    place=$library
    [[ $library != */lib/grapevine/* ]] || place=/usr/local/lib/grapevine/${library##*/} # Grapevine looks there from /usr/local/bin.
    install -D "$library" "$1$place"
  done
  install -D -m 644 /etc/ld.so.cache "$1/etc/ld.so.cache" # It finds libraries outside the usual folders, such as a newer GCC has.
}

# add_program ROOT PROGRAM NAME
add_program() {
  install -D "$2" "$1/usr/local/bin/$3"
  add_libraries "$1" "$2"
}

# import_image ROOT NAME:TAG CONFIG: makes an image of one layer from a folder, which it removes.
import_image() {
  local parts=$work/image
  mkdir "$parts"
  tar -C "$1" -cf "$parts/layer.tar" .
  printf '{"os": "linux", "architecture": "%s", "config": %s, "rootfs": {"type": "layers", "diff_ids": ["sha256:%s"]}}' \
    "$(dpkg --print-architecture)" "$3" "$(openssl sha256 -r "$parts/layer.tar" | cut -c-64)" >"$parts/config.json"
  printf '[{"Config": "config.json", "RepoTags": ["%s"], "Layers": ["layer.tar"]}]' "$2" >"$parts/manifest.json"
  tar -C "$parts" -c manifest.json config.json layer.tar | ctr -n k8s.io images import - >/dev/null
  rm -r "$parts" "$1"
}

start_containerd() {
  ip link add cni0 type bridge
  ip addr add 10.244.0.1/24 dev cni0
  ip link set cni0 up
  ip route add 10.96.0.0/16 dev cni0
  echo 1 >/proc/sys/net/ipv4/ip_forward
  mkdir "$work/cni"
  cat >"$work/cni/pods.conflist" <<END
{"cniVersion": "0.4.0", "name": "pods", "plugins": [{"type": "bridge", "bridge": "cni0", "isGateway": true, "hairpinMode": true,
  "ipam": {"type": "host-local", "subnet": "10.244.0.0/24", "routes": [{"dst": "0.0.0.0/0"}]}}]}
END
  cat >"$work/containerd.toml" <<END
version = 2
root = "$work/containerd"
[plugins."io.containerd.grpc.v1.cri"]
sandbox_image = "docker.io/library/sandbox:latest"
restrict_oom_score_adj = true
disable_hugetlb_controller = true
cni = {bin_dir = "$CNI_PLUGINS", conf_dir = "$work/cni"}
END
  daemon containerd containerd --config "$work/containerd.toml"
  await_line containerd 'containerd successfully booted'
  add_program "$work/root" "$(command -v busybox)" tail
  import_image "$work/root" sandbox:latest '{"Entrypoint": ["/usr/local/bin/tail", "-f", "/dev/null"]}'
}

write_kubernetes_files() {
  local token
  token=$(openssl rand -hex 16)
  echo "$token,admin,admin,system:masters" >"$work/tokens.csv"
  openssl req -x509 -newkey rsa:2048 -nodes -subj /CN=kubernetes -addext subjectAltName=IP:10.99.0.1,IP:10.96.0.1 \
    -keyout "$work/api.key" -out "$work/api.crt" 2>/dev/null
  install -m 600 /dev/stdin "$KUBECONFIG" <<END
apiVersion: v1
kind: Config
clusters: [{name: test, cluster: {server: "https://10.99.0.1:6443", certificate-authority: $work/api.crt}}]
users: [{name: test, user: {token: "$token"}}]
contexts: [{name: test, context: {cluster: test, user: test}}]
current-context: test
END
  cat >"$work/kubelet.yaml" <<END
apiVersion: kubelet.config.k8s.io/v1beta1
kind: KubeletConfiguration
containerRuntimeEndpoint: unix:///run/containerd/containerd.sock
cgroupDriver: cgroupfs
oomScoreAdj: 0
maxOpenFiles: $(ulimit -Hn)
failSwapOn: false
localStorageCapacityIsolation: false
imageGCHighThresholdPercent: 100
evictionHard: {memory.available: 10Mi}
clusterDNS: [10.244.0.1]
clusterDomain: cluster.local
authentication: {anonymous: {enabled: true}, webhook: {enabled: false}}
authorization: {mode: AlwaysAllow}
END
}

start_kubernetes() {
  local own=(--kubeconfig "$KUBECONFIG") volume
  write_kubernetes_files
  daemon etcd etcd --data-dir /run/etcd
  daemon apiserver kube-apiserver --etcd-servers http://127.0.0.1:2379 --advertise-address 10.99.0.1 \
    --tls-cert-file "$work/api.crt" --tls-private-key-file "$work/api.key" --token-auth-file "$work/tokens.csv" \
    --authorization-mode RBAC --service-account-key-file "$work/api.key" --service-account-signing-key-file "$work/api.key" \
    --service-account-issuer https://kubernetes.default.svc --service-cluster-ip-range 10.96.0.0/16 \
    --kubelet-preferred-address-types InternalIP
  await_line apiserver 'Resetting endpoints for master service'
  daemon controllers kube-controller-manager "${own[@]}" --leader-elect=false --service-account-private-key-file "$work/api.key" \
    --root-ca-file "$work/api.crt" --node-monitor-grace-period 10m
  daemon scheduler kube-scheduler "${own[@]}" --leader-elect=false
  daemon kubelet kubelet "${own[@]}" --config "$work/kubelet.yaml" --node-ip 10.244.0.1
  kubectl wait --timeout 5m --for create node/node1 >/dev/null
  # Without masquerading, a pod's answer to a Service's client would cross the bridge untranslated.
  daemon proxy kube-proxy "${own[@]}" --proxy-mode iptables --cluster-cidr 10.244.0.0/24 --masquerade-all --oom-score-adj 0 \
    --conntrack-max-per-core 0 --conntrack-tcp-timeout-established 0 --conntrack-tcp-timeout-close-wait 0
  kubectl wait --timeout 5m --for create serviceaccount/default >/dev/null
  kubectl wait --timeout 5m --for condition=Ready node/node1 >/dev/null
  echo 10.244.0.1 orderer.example.com >/run/hosts
  daemon dns dnsmasq --no-daemon --no-resolv --no-hosts --listen-address 10.244.0.1,127.0.0.1 --bind-interfaces --local=/#/ --addn-hosts /run/hosts
  dns=$!
  await_line dns 'read /run/hosts'
  daemon names publish_names
  kubectl apply -f - >/dev/null <<END
apiVersion: storage.k8s.io/v1
kind: StorageClass
metadata: {name: local, annotations: {storageclass.kubernetes.io/is-default-class: "true"}}
provisioner: kubernetes.io/no-provisioner
allowVolumeExpansion: true
END
  for volume in {1..8}; do
    mkdir "$work/volume$volume"
    cat <<END
---
apiVersion: v1
kind: PersistentVolume
metadata: {name: volume$volume}
spec:
  storageClassName: local
  capacity: {storage: 100Gi}
  accessModes: [ReadWriteOnce]
  local: {path: $work/volume$volume}
  nodeAffinity: {required: {nodeSelectorTerms: [{matchExpressions: [{key: kubernetes.io/hostname, operator: Exists}]}]}}
END
  done | kubectl apply -f - >/dev/null
}

# publish_names: keeps telling the name server of new Services, also by their external endpoints.
publish_names() {
  local address name
  kubectl get services --watch --no-headers -o custom-columns=:.spec.clusterIP,:.metadata.name | while read -r address name; do
    [ "$address" != None ] || continue
    echo "$address $name $name.default.svc.cluster.local" |
      sed -E 's/ (org.)-([0-9]) /&peer\2.\1.example.com /; s/ grapevine-external /&grapevine0.org1.example.com /' >>/run/hosts
    kill -HUP "$dns"
  done
}
