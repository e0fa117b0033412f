{{- /* SPDX-License-Identifier: Apache-2.0 */}}
{{- /*
Every Service publishes pods that are not ready. A broker that is catching up still leads partitions and serves
metadata, and under heavy load all brokers can be behind on some partition at once.
*/}}
{{- $name := include "castellan.fullname" . }}
{{- $brokers := (include "castellan.pools" . | fromJson).brokers }}
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}-nodes
  namespace: {{ quote .Release.Namespace }}
  labels: {{- include "castellan.labels" . | nindent 4 }}
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector:
    {{- include "castellan.selector" . | nindent 4 }}
    castellan/node: "true"
  ports:
    - {name: tcp-internal, port: 9091}
    - {name: tcp-client, port: 9092}
    - {name: tcp-controller, port: 9093}
    - {name: http, port: 9990}
---
apiVersion: v1
kind: Service
metadata:
  name: {{ quote $name }}
  namespace: {{ quote .Release.Namespace }}
  labels: {{- include "castellan.labels" . | nindent 4 }}
spec:
  publishNotReadyAddresses: true
  selector:
    {{- include "castellan.selector" . | nindent 4 }}
    app.kubernetes.io/component: {{ $brokers.component }}
  ports:
    - {name: tcp-client, port: 9092, targetPort: client}
{{- if .Values.external.type }}
{{- $external := .Values.external }}
{{- range $ordinal := until (int $brokers.replicaCount) }}
{{- $pod := printf "%s-%d" $brokers.name $ordinal }}
---
apiVersion: v1
kind: Service
metadata:
  name: {{ $pod }}-external
  namespace: {{ quote $.Release.Namespace }}
  labels: {{- include "castellan.labels" $ | nindent 4 }}
  {{- with $external.annotations }}
  annotations: {{ toJson . | replace "@ORDINAL@" (toString $ordinal) | replace "@POD_NAME@" $pod }}
  {{- end }}
spec:
  type: {{ $external.type }}
  publishNotReadyAddresses: true
  {{- if and (eq $external.type "LoadBalancer") $external.loadBalancerSourceRanges }}
  loadBalancerSourceRanges: {{ toJson $external.loadBalancerSourceRanges }}
  {{- end }}
  selector:
    statefulset.kubernetes.io/pod-name: {{ $pod }}
  ports:
    - name: tcp-external
      port: {{ int $external.port }}
      targetPort: external
      {{- if eq $external.type "NodePort" }}
      nodePort: {{ add (int $external.firstNodePort) $ordinal }}
      {{- end }}
{{- end }}
{{- end }}
