{{- $own := list . "web" -}}
apiVersion: v1
kind: Service
metadata:
  {{- include "registry.metadata" $own | nindent 2 }}
spec:
  selector:
    {{- include "registry.selector" $own | nindent 4 }}
  ports:
    - {name: http, port: 80, targetPort: http}
