/** Configures the upstream binaries, which run separately what K3s bundles. */
import { API_PORT, POD_RANGE, SERVICE_RANGE } from '../constants.ts'
import { zoneDirectivesOf } from './guest-zone.ts'
import { addressOf, type Machine, type Role } from './roster.ts'
import {
  API_URL,
  type DatastoreFiles,
  jsonOf,
  type KeyPair,
  kubeconfigOf,
  nodeLabelOf,
  type Program,
  type Setup,
} from './setup.ts'

/**
 * containerd's state directory, which a reboot must clear. The path is short, as it holds sockets.
 */
export const RUNTIME_FOLDER = '/run/mycelium-containerd'
const DOMAIN = 'cluster.local'
const ON_ALL = ['containerd', 'kubelet', 'kube-proxy', 'coredns']

export function stockProgramsOf(role: Role): readonly string[] {
  const control = ['kube-apiserver', 'kube-controller-manager', 'kube-scheduler']
  return role === 'server' ? [...control, ...ON_ALL] : ON_ALL
}

/** The credentials that every machine needs. */
export interface MachineKeys {
  readonly kubelet: KeyPair
  readonly kubeletServing: KeyPair
  readonly proxy: KeyPair
  readonly dns: KeyPair
}

export interface ControlPlane {
  readonly datastore: DatastoreFiles
  readonly api: KeyPair
  readonly towardsKubelets: KeyPair
  readonly controllers: KeyPair
  readonly scheduler: KeyPair
  /** The key that signs service account tokens, as PEM. */
  readonly serviceAccountKey: string
  /** The key that encrypts Secrets: 32 bytes, in base64. */
  readonly secretsKey: string
}

export interface StockInit {
  readonly machine: Machine
  readonly folder: string
  /** The path of each program, by name. */
  readonly paths: Readonly<Record<string, string>>
  readonly ca: string
  readonly keys: MachineKeys
  /** True if OOM scores may be lowered. That needs CAP_SYS_RESOURCE, which some containers lack. */
  readonly canLowerOomScore: boolean
  readonly server?: ControlPlane
}

export function cniFoldersOf(folder: string): { pluginFolder: string; configFolder: string } {
  return { pluginFolder: `${folder}/cni/bin`, configFolder: `${folder}/cni/net.d` }
}

export function planStock(init: StockInit): Setup {
  const plan = new Plan(init)
  if (init.server) planControl(plan, init.server)
  planRuntime(plan, init)
  planServices(plan, init)
  return { files: plan.files, programs: plan.programs }
}

class Plan {
  readonly files: Record<string, string> = {}
  readonly programs: Program[] = []
  readonly init: StockInit
  readonly caFile: string

  constructor(init: StockInit) {
    this.init = init
    this.caFile = this.file('ca.crt', init.ca)
  }

  /** Adds a configuration file, and returns its path. */
  file(name: string, content: string | object): string {
    const path = `${this.init.folder}/config/${name}`
    this.files[path] = typeof content === 'string' ? content : jsonOf(content)
    return path
  }

  kubeconfig(name: string, keys: KeyPair): string {
    return this.file(`${name}.kubeconfig`, kubeconfigOf(API_URL, this.init.ca, keys))
  }

  run(name: string, flags: Readonly<Record<string, string | number | boolean>>): void {
    const args = Object.entries(flags).map(([flag, value]) => `--${flag}=${value}`)
    const needsApi = name !== 'kube-apiserver' && name !== 'containerd'
    this.programs.push({ name, command: this.init.paths[name] ?? name, args, needsApi })
  }
}

function planControl(plan: Plan, server: ControlPlane): void {
  const { datastore, api, towardsKubelets } = server
  const accounts = plan.file('service-accounts.key', server.serviceAccountKey)
  const secretbox = { keys: [{ name: 'first', secret: server.secretsKey }] }
  plan.run('kube-apiserver', {
    'etcd-servers': datastore.url,
    'etcd-cafile': datastore.caFile,
    'etcd-certfile': datastore.certFile,
    'etcd-keyfile': datastore.keyFile,
    'encryption-provider-config': plan.file('encryption.yaml', {
      apiVersion: 'apiserver.config.k8s.io/v1',
      kind: 'EncryptionConfiguration',
      resources: [{ resources: ['secrets'], providers: [{ secretbox }] }],
    }),
    'advertise-address': addressOf(plan.init.machine),
    'secure-port': API_PORT,
    'tls-cert-file': plan.file('api.crt', api.cert),
    'tls-private-key-file': plan.file('api.key', api.key),
    'client-ca-file': plan.caFile,
    'anonymous-auth': false,
    'authorization-mode': 'Node,RBAC',
    'enable-admission-plugins': 'NodeRestriction',
    'allow-privileged': true,
    profiling: false,
    'kubelet-preferred-address-types': 'InternalIP',
    'kubelet-certificate-authority': plan.caFile,
    'kubelet-client-certificate': plan.file('towards-kubelets.crt', towardsKubelets.cert),
    'kubelet-client-key': plan.file('towards-kubelets.key', towardsKubelets.key),
    'service-account-issuer': `https://kubernetes.default.svc.${DOMAIN}`,
    'service-account-key-file': accounts,
    'service-account-signing-key-file': accounts,
    'service-cluster-ip-range': SERVICE_RANGE,
  })
  plan.run('kube-controller-manager', {
    kubeconfig: plan.kubeconfig('controllers', server.controllers),
    'secure-port': 0,
    'use-service-account-credentials': true,
    'service-account-private-key-file': accounts,
    'root-ca-file': plan.caFile,
    'flex-volume-plugin-dir': `${plan.init.folder}/flex-volumes`,
    // At the default of 20 requests a second, its startup takes 15 s.
    'kube-api-qps': 200,
    'kube-api-burst': 400,
  })
  plan.run('kube-scheduler', {
    kubeconfig: plan.kubeconfig('scheduler', server.scheduler),
    'secure-port': 0,
  })
}

function planRuntime(plan: Plan, { machine, folder, keys, canLowerOomScore }: StockInit): void {
  const socket = `${RUNTIME_FOLDER}/containerd.sock`
  const { pluginFolder, configFolder } = cniFoldersOf(folder)
  const toml = [
    'version = 2',
    `root = ${JSON.stringify(`${folder}/containerd`)}`,
    `state = "${RUNTIME_FOLDER}"`,
    'disabled_plugins = ["io.containerd.internal.v1.opt"]',
    '[grpc]',
    `address = "${socket}"`,
    '[plugins."io.containerd.grpc.v1.cri"]',
    'netns_mounts_under_state_dir = true',
    `restrict_oom_score_adj = ${!canLowerOomScore}`,
    '[plugins."io.containerd.grpc.v1.cri".cni]',
    `bin_dir = ${JSON.stringify(pluginFolder)}`,
    `conf_dir = ${JSON.stringify(configFolder)}`,
  ]
  plan.run('containerd', { config: plan.file('containerd.toml', `${toml.join('\n')}\n`) })
  plan.run('kubelet', {
    kubeconfig: plan.kubeconfig('kubelet', keys.kubelet),
    'hostname-override': machine.name,
    'node-ip': addressOf(machine),
    'node-labels': nodeLabelOf(machine),
    config: plan.file('kubelet.yaml', {
      apiVersion: 'kubelet.config.k8s.io/v1beta1',
      kind: 'KubeletConfiguration',
      address: addressOf(machine),
      authentication: { x509: { clientCAFile: plan.caFile } },
      tlsCertFile: plan.file('kubelet.crt', keys.kubeletServing.cert),
      tlsPrivateKeyFile: plan.file('kubelet.key', keys.kubeletServing.key),
      containerRuntimeEndpoint: `unix://${socket}`,
      // The systemd driver cannot work, because process ids differ inside the PID namespace.
      cgroupDriver: 'cgroupfs',
      failCgroupV1: false,
      failSwapOn: false,
      clusterDNS: [addressOf(machine)],
      clusterDomain: DOMAIN,
      volumePluginDir: `${folder}/flex-volumes`,
    }),
  })
}

/** Adds kube-proxy and CoreDNS. Each machine serves DNS for its own pods. */
function planServices(plan: Plan, { machine, folder, keys }: StockInit): void {
  plan.run('kube-proxy', {
    config: plan.file('proxy.yaml', {
      apiVersion: 'kubeproxy.config.k8s.io/v1alpha1',
      kind: 'KubeProxyConfiguration',
      clientConnection: { kubeconfig: plan.kubeconfig('proxy', keys.proxy) },
      hostnameOverride: machine.name,
      mode: 'nftables',
      clusterCIDR: POD_RANGE,
      nodePortAddresses: ['0.0.0.0/0'],
      healthzBindAddress: '127.0.0.1:10256',
      // Zero keeps the machine's current settings.
      conntrack: { maxPerCore: 0, tcpEstablishedTimeout: '0s', tcpCloseWaitTimeout: '0s' },
    }),
  })
  const corefile = [
    '.:53 {',
    `  bind ${addressOf(machine)}`,
    '  errors',
    `  kubernetes ${DOMAIN} in-addr.arpa {`,
    `    kubeconfig ${JSON.stringify(plan.kubeconfig('dns', keys.dns))} mycelium`,
    '    fallthrough in-addr.arpa',
    '  }',
    ...zoneDirectivesOf(folder),
    '  forward . /etc/resolv.conf',
    '}',
  ]
  plan.run('coredns', { conf: plan.file('Corefile', `${corefile.join('\n')}\n`) })
}
