# Rules of Dubbo, for `troupe rules import`. See docs/services/dubbo.md.
configVersion: v3.0
scope: service
key: shop.Cart
force: false
runtime: true
conditions:
  - attachments[tenant] = acme => region = west
  - application = batch =>
---
configVersion: v3.0
key: cart
force: false
tags:
  - name: gray
    match:
      - key: env
        value:
          exact: gray
---
configVersion: v3.0
scope: service
key: shop.Cart
configs:
  - side: consumer
    parameters:
      timeout: 3000
      loadbalance: roundrobin
