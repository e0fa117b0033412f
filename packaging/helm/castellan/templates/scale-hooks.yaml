{{- /* SPDX-License-Identifier: Apache-2.0 */}}
{{- /*
The hooks are rendered for every upgrade and decide at run time. `lookup` finds nothing in `helm template`, and a
rollback runs the hooks of an earlier revision. So a rollback has its own Jobs, without that revision's --shrinks.
*/}}
{{- $pools := include "castellan.pools" . | fromJson }}
{{- $shrinks := false }}
{{- range $pools.all }}
  {{- $current := lookup "apps/v1" "StatefulSet" $.Release.Namespace .name }}
  {{- if and $current (gt (int (dig "spec" "replicas" 0 $current)) (int .replicaCount)) }}{{ $shrinks = true }}{{ end }}
{{- end }}
{{- $balance := .Values.balance }}
{{- $balanceSeconds := ternary (int $balance.timeoutSeconds) 0 $balance.onScale }}
{{- $currentBrokers := lookup "apps/v1" "StatefulSet" .Release.Namespace $pools.brokers.name }}
{{- $events := dict "check-scale" "pre-upgrade" "finish-scale" "post-upgrade" }}
{{- if include "castellan.seesCluster" . }}
  {{- $events = merge $events (dict "check-scale-rollback" "pre-rollback" "finish-scale-rollback" "post-rollback") }}
{{- end }}
{{- range $job, $event := $events }}
  {{- $step := trimSuffix "-rollback" $job }}
  {{- $command := list "/opt/kafka/bin/castellan" "pod" $step }}
  {{- $command = append $command (printf "--bootstrap-server=%s" (include "castellan.addresses" (list $ $pools.brokers 9091))) }}
  {{- $command = append $command (printf "--brokers=%d" (int $pools.brokers.replicaCount)) }}
  {{- $command = append $command (printf "--first-broker-id=%d" (int $pools.brokers.firstId)) }}
  {{- $command = append $command (printf "--controllers=%d" (int $pools.controllers.replicaCount)) }}
  {{- if and $shrinks (eq $job $step) }}{{ $command = append $command "--shrinks" }}{{ end }}
  {{- if $balance.onScale }}{{ $command = append $command (printf "--balance-timeout=%d" $balanceSeconds) }}{{ end }}
  {{- if and $balance.onScale $currentBrokers (eq $job "finish-scale") }}
    {{- $command = append $command (printf "--previous-brokers=%d" (int (dig "spec" "replicas" 0 $currentBrokers))) }}
  {{- end }}
  {{- range $pools.all }}
    {{- $command = append $command (printf "--next-pod=%s-%d.%s" .name (int .replicaCount) (include "castellan.domain" $)) }}
  {{- end }}
  {{- $command = concat $command (include "castellan.toolArguments" $ | fromYamlArray) }}
{{ include "castellan.hook" (dict "root" $ "name" $job "container" $step "event" $event "command" $command "extraSeconds" $balanceSeconds) }}
{{- end }}
