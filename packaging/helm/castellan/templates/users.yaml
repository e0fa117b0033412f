{{- /* SPDX-License-Identifier: Apache-2.0 */}}
{{- /* One pod sets the SCRAM users. Each node has its own copy of a Secret, so several would undo each other's changes. */}}
{{- if .Values.sasl.usersSecretName }}
{{- $selector := include "castellan.selector" . | fromYaml | merge (dict "app.kubernetes.io/component" "users") }}
apiVersion: apps/v1
kind: Deployment
metadata:
  name: {{ include "castellan.fullname" . }}-users
  namespace: {{ quote .Release.Namespace }}
  labels: {{- include "castellan.labels" . | nindent 4 }}
spec:
  replicas: 1
  strategy: {type: Recreate}
  selector:
    matchLabels: {{- toYaml $selector | nindent 6 }}
  template:
    metadata:
      labels: {{- toYaml $selector | nindent 8 }}
      annotations: {{ toJson (default (dict) .Values.tools.podAnnotations) }}
    spec:
      automountServiceAccountToken: false
      {{- include "castellan.pod" . | nindent 6 }}
      {{- include "castellan.placement" .Values.tools | nindent 6 }}
      containers:
        - name: sync-users
          {{- include "castellan.container" . | nindent 10 }}
          command: [/opt/kafka/bin/castellan, pod, sync-users]
          args:
            - --bootstrap-server={{ include "castellan.addresses" (list . (include "castellan.pools" . | fromJson).brokers 9091) }}
            - --users=/etc/castellan/users
            - --mechanism={{ .Values.sasl.mechanism }}
            {{- if .Values.sasl.deleteOtherUsers }}
            - --delete-others
            {{- end }}
            {{- include "castellan.toolArguments" . | trim | nindent 12 }}
          resources: {{ toJson .Values.tools.resources }}
          volumeMounts:
            - {name: users, mountPath: /etc/castellan/users, readOnly: true}
            {{- include "castellan.secretMounts" . | nindent 12 }}
      volumes:
        - {name: users, secret: {secretName: {{ quote .Values.sasl.usersSecretName }}, defaultMode: 288}}
        {{- include "castellan.secretVolumes" . | nindent 8 }}
{{- end }}
