apiVersion: v1
kind: Endophyte
metadata:
  name: windows-desktop
  annotations:
    mycelium.network/service-type: "endophyte"
    mycelium.network/isolation-level: "dedicated"
spec:
  virtualComputer:
    type: "full-virtualization"
    dedicatedNodes: 3
    memorySync: "continuous"
  image: "mycelium/windows-11:latest"
  # Application sees single computer, unaware of distribution
