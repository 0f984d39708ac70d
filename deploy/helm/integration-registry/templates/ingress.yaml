{{- if .Values.ingress.enabled }}
{{- $own := list . "web" -}}
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata:
  {{- include "registry.metadata" $own | nindent 2 }}
  annotations: {{ toJson .Values.ingress.annotations }}
spec:
  {{- with .Values.ingress.className }}
  ingressClassName: {{ quote . }}
  {{- end }}
  tls:
    - hosts: [{{ quote .Values.host }}]
      secretName: {{ quote .Values.ingress.tlsSecret }}
  rules:
    - host: {{ quote .Values.host }}
      http:
        paths:
          - path: /
            pathType: Prefix
            backend: {service: {name: {{ .Release.Name }}-web, port: {name: http}}}
{{- end }}
