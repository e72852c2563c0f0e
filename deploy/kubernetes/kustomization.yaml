# A cluster of three nodes. docs/operate/kubernetes.md explains how to install and run it.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
namespace: troupe
resources:
  - namespace.yaml
  - services.yaml
  - nodes.yaml
images:
  - name: troupe
    newTag: 0.5.0
    # Name the registry to which you have pushed the image. An app is its own node program, and
    # its image takes the same arguments. So to run an app, name its image here:
    # newName: registry.example/shop
