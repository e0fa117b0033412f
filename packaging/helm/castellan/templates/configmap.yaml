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
