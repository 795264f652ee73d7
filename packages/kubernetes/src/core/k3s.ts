/** Configures an unmodified K3s. Each key is the flag of that name (`k3s server --help`). */
import { POD_RANGE, SERVICE_RANGE } from '../constants.ts'
import { addressOf, type Machine } from './roster.ts'
import { API_URL, type DatastoreFiles, jsonOf, nodeLabelOf, type Setup } from './setup.ts'

/**
 * Our config file, read after the administrator's `config.yaml`. A key with `+` appends to a list.
 */
export const K3S_CONFIG = '/etc/rancher/k3s/config.yaml.d/50-mycelium.yaml'
/** Records which network's cluster the K3s files belong to. K3s ignores it, as it is not YAML. */
export const K3S_NETWORK_NOTE = '/etc/rancher/k3s/config.yaml.d/50-mycelium.network'
/** The directory of the kubelet's keys, and of containerd's images and containers. */
export const K3S_AGENT_FOLDER = '/var/lib/rancher/k3s/agent'
/** The directory of K3s' certificates. Additional servers get them from the datastore. */
export const K3S_SERVER_FOLDER = '/var/lib/rancher/k3s/server'
/** The kubeconfig with the administrator's keys, which a K3s server writes. */
export const K3S_KUBECONFIG = '/etc/rancher/k3s/k3s.yaml'

export interface K3sInit {
  readonly machine: Machine
  /** The id of the network. */
  readonly network: string
  /** The path of the `k3s` binary. */
  readonly k3s: string
  readonly folder: string
  /** A token that admits agents, but not servers. */
  readonly agentToken: string
  readonly server?: {
    readonly token: string
    readonly datastore: DatastoreFiles
    /** The names and addresses by which clients reach the machine. */
    readonly hosts: readonly string[]
  }
}

export function planK3s({ machine, network, k3s, folder, agentToken, server }: K3sInit): Setup {
  const [tokenFile, agentTokenFile] = [`${folder}/token`, `${folder}/agent-token`]
  const own = {
    'node-name': machine.name,
    'node-ip': addressOf(machine),
    'node-label+': [nodeLabelOf(machine)],
    // The pod network's rules are tested with nftables mode, and K3s' default, iptables, sets
    // `route_localnet`. In nftables mode, node ports would by default be open only at `node-ip`,
    // inside the links.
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
        // Otherwise it would be an external address set by the administrator, where the port is
        // closed.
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
        // K3s' load balancer would switch to the servers' addresses, and detect a failed one only
        // by timeouts. The daemon knows at once that a link has closed.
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
