apiVersion: v1
kind: Secret
metadata:
  name: app
data:
  token: {{ .Values.token | b64enc }}
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: app
data:
  token: {{ .Values.token | quote }}
