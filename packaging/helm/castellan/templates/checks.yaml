{{- /* SPDX-License-Identifier: Apache-2.0 */}}
{{- /* Rules that values.schema.json cannot express. This file renders nothing. */}}
{{- $tls := .Values.tls.secretName }}{{ $sasl := .Values.sasl.usersSecretName }}
{{- if and $sasl (not $tls) (not .Values.sasl.nodeSecretName) }}
  {{- fail "sasl.usersSecretName needs tls.secretName or sasl.nodeSecretName, so that the nodes can authenticate each other" }}
{{- end }}
{{- if and (ne .Values.tls.clientAuth "none") (not $tls) }}
  {{- fail "tls.clientAuth needs tls.secretName" }}
{{- end }}
{{- if and .Values.authorization.enabled (not (or $tls $sasl)) }}
  {{- fail "authorization.enabled needs tls.secretName or sasl.usersSecretName. Otherwise every client is User:ANONYMOUS, as the nodes are" }}
{{- end }}
{{- $name := include "castellan.fullname" . }}
{{- $other := ternary $name (printf "%s-controller" $name) .Values.controllers.dedicated }}
{{- if lookup "apps/v1" "StatefulSet" .Release.Namespace $other }}
  {{- fail (printf "controllers.dedicated cannot be changed: the StatefulSet %s has the quorum" $other) }}
{{- end }}
