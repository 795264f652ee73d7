/** A stock K3s. Each key of its configuration is the flag of that name (`k3s server --help`). */
import { POD_RANGE, SERVICE_RANGE } from '../constants.ts'
import { addressOf, type Machine } from './roster.ts'
import { API_URL, type DatastoreFiles, jsonOf, nodeLabelOf, type Setup } from './setup.ts'

/** Read after the administrator's `config.yaml`; a key with `+` adds to a list of that. */
export const K3S_CONFIG = '/etc/rancher/k3s/config.yaml.d/50-mycelium.yaml'
/** Has the id of the network whose cluster the files of K3s belong to. K3s reads only YAML. */
export const K3S_NETWORK_NOTE = '/etc/rancher/k3s/config.yaml.d/50-mycelium.network'
/** The keys of the kubelet, and the images and containers of containerd. */
export const K3S_AGENT_FOLDER = '/var/lib/rancher/k3s/agent'
/** K3s keeps its certificates here, and gets them from the datastore on further servers. */
export const K3S_SERVER_FOLDER = '/var/lib/rancher/k3s/server'
/** A server writes it, with the keys of the administrator. */
export const K3S_KUBECONFIG = '/etc/rancher/k3s/k3s.yaml'

export interface K3sInit {
  readonly machine: Machine
  /** The id of the network. */
  readonly network: string
  /** The program. */
  readonly k3s: string
  readonly folder: string
  /** It admits agents, and no servers. */
  readonly agentToken: string
  readonly server?: {
    readonly token: string
    readonly datastore: DatastoreFiles
    /** By which people reach the machine. */
    readonly hosts: readonly string[]
  }
}

export function planK3s({ machine, network, k3s, folder, agentToken, server }: K3sInit): Setup {
  const [tokenFile, agentTokenFile] = [`${folder}/token`, `${folder}/agent-token`]
  const own = {
    'node-name': machine.name,
    'node-ip': addressOf(machine),
    'node-label+': [nodeLabelOf(machine)],
    // The rules of the pod network are tested beside this mode, and K3s' own choice, iptables, sets
    // `route_localnet`. In this mode node ports would be open at `node-ip` alone, inside the links.
    'kube-proxy-arg+': ['proxy-mode=nftables', 'nodeport-addresses=0.0.0.0/0'],
  }
  const config = server
    ? {
        ...own,
        'token-file': tokenFile,
        'agent-token-file': agentTokenFile,
        'datastore-endpoint': server.datastore.url,
        'datastore-cafile': server.datastore.caFile,
        'datastore-certfile': server.datastore.certFile,
        'datastore-keyfile': server.datastore.keyFile,
        // Or it would be an external address of the administrator's, whose port is closed.
        'advertise-address': addressOf(machine),
        'tls-san+': server.hosts,
        'secrets-encryption': true,
        'cluster-cidr': POD_RANGE,
        'service-cidr': SERVICE_RANGE,
        'flannel-backend': 'none',
        'disable-network-policy': true,
        'disable-cloud-controller': true,
        // Servers reach kubelets and pods through the links, and need no tunnels of K3s.
        'egress-selector-mode': 'disabled',
        'disable+': ['traefik', 'servicelb', 'local-storage', 'metrics-server'],
        'kube-controller-manager-arg+': ['allocate-node-cidrs=false'],
      }
    : {
        ...own,
        server: API_URL,
        // K3s' balancer would leave that address for those of the servers, and find a dead one
        // only by timeouts. The daemon knows at once that its link has ended.
        'disable-apiserver-lb': true,
        'token-file': agentTokenFile,
      }
  return {
    files: {
      [K3S_CONFIG]: jsonOf(config),
      [K3S_NETWORK_NOTE]: network,
      [agentTokenFile]: agentToken,
      ...(server && { [tokenFile]: server.token }),
    },
    programs: [{ name: 'k3s', command: k3s, args: [machine.role] }],
  }
}
