{{- /* SPDX-License-Identifier: Apache-2.0 */}}
{{- $pools := include "castellan.pools" . | fromJson }}
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ include "castellan.fullname" . }}-config
  namespace: {{ quote .Release.Namespace }}
  labels: {{- include "castellan.labels" . | nindent 4 }}
data:
  {{- range $pools.all }}
  {{ .component }}.properties: |
    controller.quorum.bootstrap.servers={{ include "castellan.addresses" (list $ $pools.controllers 9093) }}
    {{- include "castellan.serverProperties" (list $ .) | trim | nindent 4 }}
  {{- end }}
  # For tools that run in a pod, on port 9091 or 9093.
  client.properties: |
    {{- include "castellan.properties" (include "castellan.toolSettings" . | fromYaml) | trim | nindent 4 }}
  # The first member forms the cluster, once all the others have confirmed that their volumes are empty.
  members: |
    {{- range $pools.all }}
    {{- include "castellan.addresses" (list $ . 9990) | replace "," "\n" | nindent 4 }}
    {{- end }}
