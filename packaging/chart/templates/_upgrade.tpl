{{/* These checks read the cluster. They find nothing there under `helm template`, and then refuse nothing. */}}

{{/* Converts a quantity, because Kubernetes stores 1024Gi as 1Ti. */}}
{{- define "grapevine.bytes" -}}
{{- $bytes := regexFind "^[0-9.]+" . | float64 }}
{{- $unit := ternary 1024 1000 (hasSuffix "i" .) }}
{{- range get (dict "k" 1 "K" 1 "M" 2 "G" 3 "T" 4 "P" 5) (regexFind "[kKMGTP]" .) | int | until }}
  {{- $bytes = mulf $bytes $unit }}
{{- end }}
{{- divf $bytes (ternary 1000 1 (hasSuffix "m" .)) | int64 }}
{{- end }}

{{/* Explains a change of an immutable field before it can leave a failed release. */}}
{{- define "grapevine.checkImmutable" -}}
{{- $name := include "grapevine.name" . }}
{{- with lookup "apps/v1" "StatefulSet" .Release.Namespace $name }}
  {{- $step := printf "run `kubectl -n %s delete statefulset %s --cascade=orphan`, which stops no pod, and upgrade again" $.Release.Namespace $name }}
  {{- if eq (empty .spec.volumeClaimTemplates) (empty $.Values.storage.existingClaim) }}
    {{- fail (printf "adding or removing storage.existingClaim gives the peer another volume. If you want that, %s" $step) }}
  {{- end }}
  {{- range .spec.volumeClaimTemplates }}
    {{- $size := .spec.resources.requests.storage }}
    {{- if ne (include "grapevine.bytes" $size) (include "grapevine.bytes" $.Values.storage.size) }}
      {{- fail (printf "storage.size is %s in the StatefulSet, where it is immutable: raise spec.resources.requests.storage of each claim ledgers-%s-N, %s" $size $name $step) }}
    {{- end }}
  {{- end }}
  {{- if ne .spec.podManagementPolicy ($.Values.podManagementPolicy | default "Parallel") }}
    {{- fail (printf "podManagementPolicy is %s in the StatefulSet, where it is immutable: %s" .spec.podManagementPolicy $step) }}
  {{- end }}
{{- end }}
{{- end }}

{{/*
Takes a StatefulSet, and gives "true" if all its pods are ready and none is terminating. Kubernetes counts a terminating
pod in readyReplicas, but not in currentReplicas or updatedReplicas. These two count the same pods if the revisions are equal.
*/}}
{{- define "grapevine.allReady" -}}
{{- $wanted := dig "spec" "replicas" 0 . | int }}
{{- $status := .status | default dict }}
{{- $staying := int $status.updatedReplicas }}
{{- if ne (get $status "currentRevision") (get $status "updateRevision") }}{{ $staying = add $staying (int $status.currentReplicas) }}{{ end }}
{{- if and $wanted (eq $wanted $staying) (eq $wanted (int $status.replicas)) (eq $wanted (int $status.readyReplicas)) }}true{{ end }}
{{- end }}

{{/*
Refuses an upgrade that would stop the last ready peer. With the policy Parallel, Kubernetes removes surplus pods and
replaces the highest one at once. Every other pod waits until all higher ones are ready, so only the start needs a check.
The first peer never stops at once. So pods are read only if the StatefulSet does not report all of them as ready.
*/}}
{{- define "grapevine.checkReadyPeers" -}}
{{- $name := include "grapevine.name" . }}
{{- $count := len .Values.peers }}
{{- $set := lookup "apps/v1" "StatefulSet" .Release.Namespace $name }}
{{- $running := dig "spec" "replicas" 0 $set }}
{{- $pods := max $count $running | int }}
{{- if or (include "grapevine.allReady" $set) (eq $pods 1) (eq (toString .Values.readPods) "false") }}{{ $pods = 0 }}{{ end }}
{{- $rolls := and (gt $count 1) (ne (toString .Values.updateStrategy) "OnDelete") }}
{{- $checksum := include "grapevine.pod" . | sha256sum }}
{{- $stopped := list }}
{{- $staying := list }}
{{- range $index := until $pods }}
  {{- $pod := lookup "v1" "Pod" $.Release.Namespace (printf "%s-%d" $name $index) }}
  {{- range dig "status" "conditions" list $pod }}
    {{- if and (eq .type "Ready") (eq .status "True") (not $pod.metadata.deletionTimestamp) }}
      {{- $changes := ne (dig "metadata" "annotations" "checksum/pod" "" $pod) $checksum }}
      {{- if or (ge $index $count) (and $rolls $changes (eq (add1 $index) $count)) }}
        {{- $stopped = append $stopped $pod.metadata.name }}
      {{- else }}
        {{- $staying = append $staying $pod.metadata.name }}
      {{- end }}
    {{- end }}
  {{- end }}
{{- end }}
{{- if and $stopped (not $staying) (ne (toString .Values.podManagementPolicy) "OrderedReady") }}
  {{- fail (printf "this upgrade would stop %s, and no other peer is ready. Wait for one. If the upgrade is what repairs it, keep all peers, set updateStrategy=OnDelete, and delete the unready pod" (join " and " $stopped)) }}
{{- end }}
{{- end }}

{{/*
Gives the annotation that `kubectl rollout restart` has left on orphaned pods, which a new StatefulSet would otherwise
replace. That StatefulSet has the annotation too, so that later upgrades keep it until the next such restart.
*/}}
{{- define "grapevine.keptRestart" -}}
{{- $name := include "grapevine.name" . }}
{{- $key := "kubectl.kubernetes.io/restartedAt" }}
{{- $kept := dict }}
{{- with lookup "apps/v1" "StatefulSet" .Release.Namespace $name }}
  {{- $own := pick (dig "metadata" "annotations" dict .) $key }}
  {{- if eq (get $own $key) (dig "metadata" "annotations" $key "" .spec.template) }}{{ $kept = $own }}{{ end }}
{{- else }}
  {{- if and .Release.IsUpgrade (ne (toString .Values.readPods) "false") }}
    {{- range $index, $_ := .Values.peers }}
      {{- $pod := lookup "v1" "Pod" $.Release.Namespace (printf "%s-%d" $name $index) }}
      {{- $kept = pick (dig "metadata" "annotations" dict $pod) $key | default $kept }}
    {{- end }}
  {{- end }}
{{- end }}
{{- toJson $kept }}
{{- end }}
