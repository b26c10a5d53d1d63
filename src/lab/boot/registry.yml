version: 0.1
log: {level: warn, accesslog: {disabled: true}}
storage: {filesystem: {rootdirectory: registry}}
http:
  addr: "169.254.254.1:443"
  secret: lab
  tls: {certificate: keys/registry.pem, key: keys/registry.key}
