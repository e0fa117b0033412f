{{- /* SPDX-License-Identifier: Apache-2.0 */}}
{{- /*
Kubernetes refuses a change of a StatefulSet's claim template, and Helm would then have applied only a part of the
upgrade. This file refuses it first, with the way out. It renders nothing.
*/}}

{{- /* The API server may store a quantity in another unit: 1.5Gi becomes 1536Mi. */}}
{{- define "castellan.bytes" -}}
{{- $unit := regexFind "[A-Za-z]*$" . -}}
{{- $bytes := trimSuffix $unit . | float64 -}}
{{- range until (get (dict "k" 1 "K" 1 "M" 2 "G" 3 "T" 4 "P" 5 "E" 6) (trunc 1 $unit) | int) -}}
  {{- $bytes = mulf $bytes (ternary 1024 1000 (hasSuffix "i" $unit)) -}}
{{- end -}}
{{- ternary (divf $bytes 1000) $bytes (eq $unit "m") | ceil | int64 -}}
{{- end -}}

{{- range $pool := (include "castellan.pools" . | fromJson).all }}
{{- range dig "spec" "volumeClaimTemplates" (list) (lookup "apps/v1" "StatefulSet" $.Release.Namespace $pool.name) }}
  {{- $key := ternary "controllers.persistence" "persistence" (eq $pool.component "controller") }}
  {{- $old := .spec.resources.requests.storage }}{{ $new := $pool.persistence.size }}
  {{- $growth := sub (include "castellan.bytes" $new) (include "castellan.bytes" $old) }}
  {{- $class := default "" .spec.storageClassName }}
  {{- if ne $class (default "" $pool.persistence.storageClass) }}
    {{- fail (printf "%s.storageClass cannot be changed. Set it to %q again" $key $class) }}
  {{- else if lt $growth 0 }}
    {{- fail (printf "%s.size is %s, but a volume cannot shrink. Set it to %s again" $key $new $old) }}
  {{- else if gt $growth 0 }}
    {{- $kubectl := printf "kubectl -n %s" $.Release.Namespace }}
    {{- $lines := list (printf "%s.size grows from %s to %s. Run these commands, which restart no pod, and upgrade again:" $key $old $new) }}
    {{- $patch := dict "spec" (dict "resources" (dict "requests" (dict "storage" $new))) | toJson }}
    {{- $selector := printf "app.kubernetes.io/instance=%s,app.kubernetes.io/component=%s" $.Release.Name $pool.component }}
    {{- $lines = append $lines (printf "%s patch $(%s get pvc -l app.kubernetes.io/name=castellan,%s -o name) -p '%s'" $kubectl $kubectl $selector $patch) }}
    {{- $lines = append $lines (printf "%s delete statefulset %s --cascade=orphan" $kubectl $pool.name) }}
    {{- fail (join "\n  " $lines) }}
  {{- end }}
{{- end }}
{{- end }}
