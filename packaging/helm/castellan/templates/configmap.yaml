{{- /* SPDX-License-Identifier: Apache-2.0 */}}
{{- /*
Pods of all revisions share this ConfigMap. It has only what must change without a restart. The settings are in the
pod template, so that a pod keeps those of its own revision.
*/}}
{{- $name := include "castellan.fullname" . }}
{{- $pools := include "castellan.pools" . | fromJson }}
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ $name }}-members
  namespace: {{ quote .Release.Namespace }}
  labels: {{- include "castellan.labels" . | nindent 4 }}
data:
  controllers: {{ include "castellan.addresses" (list $ $pools.controllers 9093) | quote }}
  maintenance: {{ join "\n" (default (dict) .Values.maintenance).pods | quote }}
  # The first member forms the cluster, once all the others have confirmed that their volumes are empty.
  members: |
    {{- range $pools.all }}
    {{- include "castellan.addresses" (list $ . 9990) | replace "," "\n" | nindent 4 }}
    {{- end }}

{{- /* Pods of an earlier chart read their settings from NAME-config. It stays unchanged while such a pod can exist. */}}
{{- $old := lookup "v1" "ConfigMap" .Release.Namespace (printf "%s-config" $name) }}
{{- $isNeeded := false }}
{{- if eq (dig "metadata" "labels" "app.kubernetes.io/instance" "" $old) .Release.Name }}
  {{- range $pools.all }}
    {{- $set := lookup "apps/v1" "StatefulSet" $.Release.Namespace .name }}
    {{- $settings := dig "spec" "template" "metadata" "annotations" "castellan/server.properties" "" $set }}
    {{- $isRolledOut := eq (dig "status" "currentRevision" "" $set) (dig "status" "updateRevision" "" $set) }}
    {{- if not (and $settings $isRolledOut) }}{{ $isNeeded = true }}{{ end }}
  {{- end }}
{{- end }}
{{- if and $isNeeded (hasKey (default (dict) $old.data) "members") }}
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ $name }}-config
  namespace: {{ quote .Release.Namespace }}
  labels: {{- include "castellan.labels" . | nindent 4 }}
data: {{ toJson $old.data }}
{{- end }}
