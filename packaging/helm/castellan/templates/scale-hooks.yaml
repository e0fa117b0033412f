{{- /* SPDX-License-Identifier: Apache-2.0 */}}
{{- /*
The hooks are rendered for every upgrade and decide at run time. `lookup` finds nothing in `helm template`, and a
rollback runs the hooks of an earlier revision. So a rollback has its own Jobs, without that revision's --shrinks.
*/}}
{{- $name := include "castellan.fullname" . }}
{{- $pools := include "castellan.pools" . | fromJson }}
{{- $shrinks := false }}
{{- range $pools.all }}
  {{- $current := lookup "apps/v1" "StatefulSet" $.Release.Namespace .name }}
  {{- if and $current (gt (int (dig "spec" "replicas" 0 $current)) (int .replicaCount)) }}{{ $shrinks = true }}{{ end }}
{{- end }}
{{- range $job, $event := dict "check-scale" "pre-upgrade" "finish-scale" "post-upgrade" "check-scale-rollback" "pre-rollback" "finish-scale-rollback" "post-rollback" }}
{{- $command := trimSuffix "-rollback" $job }}
---
apiVersion: batch/v1
kind: Job
metadata:
  name: {{ $name }}-{{ $job }}
  namespace: {{ quote $.Release.Namespace }}
  labels: {{- include "castellan.labels" $ | nindent 4 }}
  annotations:
    helm.sh/hook: {{ $event }}
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
    helm.sh/hook-output-log-policy: hook-failed
spec:
  backoffLimit: 0
  activeDeadlineSeconds: {{ add (int $.Values.terminationGracePeriodSeconds) 150 }}
  template:
    metadata:
      labels:
        {{- include "castellan.selector" $ | nindent 8 }}
        app.kubernetes.io/component: {{ $command }}
      annotations: {{ toJson (default (dict) $.Values.tools.podAnnotations) }}
    spec:
      restartPolicy: Never
      automountServiceAccountToken: false
      {{- include "castellan.pod" $ | nindent 6 }}
      {{- include "castellan.placement" $.Values.tools | nindent 6 }}
      containers:
        - name: {{ $command }}
          {{- include "castellan.container" $ | nindent 10 }}
          command: [/opt/kafka/bin/castellan, pod, {{ $command }}]
          args:
            - --bootstrap-server={{ include "castellan.addresses" (list $ $pools.brokers 9091) }}
            - --brokers={{ int $pools.brokers.replicaCount }}
            - --first-broker-id={{ int $pools.brokers.firstId }}
            - --controllers={{ int $pools.controllers.replicaCount }}
            {{- if and $shrinks (eq $job $command) }}
            - --shrinks
            {{- end }}
            {{- range $pools.all }}
            - --next-pod={{ .name }}-{{ int .replicaCount }}.{{ include "castellan.domain" $ }}
            {{- end }}
            {{- include "castellan.toolArguments" $ | trim | nindent 12 }}
          resources: {{ toJson $.Values.tools.resources }}
          {{- with include "castellan.secretMounts" $ }}
          volumeMounts: {{- nindent 12 . }}
          {{- end }}
      {{- with include "castellan.secretVolumes" $ }}
      volumes: {{- nindent 8 . }}
      {{- end }}
{{- end }}
