/**
 * The protocol between the shim and the daemon. A request is five CNI variables, each ended by a
 * zero byte, then the configuration. A response is `0` or `1`, then the text that the shim prints.
 */
import { messageOf } from '@mycelium/interface/errors'
import { parseIpv4Lenient } from '@mycelium/interface/ipv4'
import { type HostPort, isPort, protocolOf } from './core/attachment.ts'
import { Refusal } from './errors.ts'

/** The CNI versions that shim.c reports. containerd requests the loopback with the oldest. */
const VERSIONS = ['0.3.1', '0.4.0', '1.0.0']
const CODE_OTHER = 100

export interface ShimRequest {
  readonly command: 'ADD' | 'DEL' | 'CHECK'
  readonly version: string
  /** True if the shim was called in place of the standard `loopback` plugin. */
  readonly isLoopback: boolean
  readonly container: string
  /** The path of the sandbox's network namespace. It may be empty for DEL. */
  readonly sandbox: string
  readonly device: string
  readonly namespace: string
  readonly name: string
  readonly hostPorts: readonly HostPort[]
}

/** The address configuration of a sandbox's interface. */
export interface InterfaceConfig {
  /** The address with its prefix length. */
  readonly address: string
  readonly gateway?: string
}

interface Config {
  readonly cniVersion?: unknown
  readonly type?: unknown
  readonly runtimeConfig?: { readonly portMappings?: unknown } | null
}

/**
 * Parses and validates a shim request.
 * @throws {Refusal} if it is invalid
 */
export function decodeRequest(text: string): ShimRequest {
  const [command, container = '', sandbox = '', device = '', args = '', json = ''] =
    text.split('\0')
  const wrong = (name: string, value = ''): Refusal =>
    new Refusal('variable', `CNI_${name} cannot be ${JSON.stringify(value)}`)
  if (command !== 'ADD' && command !== 'DEL' && command !== 'CHECK') throw wrong('COMMAND', command)
  if (!/^[a-z\d][\w.-]{0,255}$/i.test(container)) throw wrong('CONTAINERID', container)
  if (!/^\w[\w.-]{0,14}$/.test(device)) throw wrong('IFNAME', device)
  if (command !== 'DEL' && !sandbox.startsWith('/')) throw wrong('NETNS', sandbox)
  const { cniVersion, type, runtimeConfig } = parseConfig(json)
  const version = VERSIONS.find((one) => one === cniVersion)
  if (version === undefined)
    throw new Refusal('version', `cniVersion must be one of ${VERSIONS.join(', ')}`)
  const argument = (key: string): string =>
    args
      .split(';')
      .find((pair) => pair.startsWith(`${key}=`))
      ?.slice(key.length + 1) ?? ''
  return {
    command,
    version,
    isLoopback: type === 'loopback',
    container,
    sandbox,
    device,
    namespace: argument('K8S_POD_NAMESPACE'),
    name: argument('K8S_POD_NAME'),
    hostPorts:
      command === 'ADD' ? [runtimeConfig?.portMappings ?? []].flat().flatMap(hostPortsOf) : [],
  }
}

function parseConfig(json: string): Config {
  try {
    return (JSON.parse(json) ?? {}) as Config
  } catch (error) {
    throw new Refusal('json', `the configuration is not JSON: ${messageOf(error)}`)
  }
}

/** Parses a port mapping. Keys match in any case, as in Go: containerd capitalizes them. */
function hostPortsOf(mapping: unknown): HostPort[] {
  const fields = new Map<string, unknown>(
    Object.entries(mapping ?? {}).map(([key, value]) => [key.toLowerCase(), value]),
  )
  const textOf = (key: string, usual: string): string => {
    const value = fields.get(key)
    return typeof value === 'string' && value !== '' ? value : usual
  }
  const [hostPort, podPort] = [fields.get('hostport'), fields.get('containerport')]
  const host = textOf('hostip', '0.0.0.0')
  if (host.includes(':')) return [] // IPv6 mappings are ignored
  const [protocol, hostAddress] = [protocolOf(textOf('protocol', 'tcp')), parseIpv4Lenient(host)]
  if (!protocol || hostAddress === undefined || !isPort(hostPort) || !isPort(podPort))
    throw new Refusal('config', `${JSON.stringify(mapping)} is not a port mapping`)
  return [{ protocol, hostAddress, hostPort, podPort }]
}

export function encodeSuccess(request: ShimRequest, config: InterfaceConfig | undefined): string {
  if (!config) return '0'
  const { version, device, sandbox } = request
  return `0${JSON.stringify({
    cniVersion: version,
    interfaces: [{ name: device, sandbox }],
    ips: [{ ...(version.startsWith('0.') && { version: '4' }), ...config, interface: 0 }],
    routes: config.gateway === undefined ? [] : [{ dst: '0.0.0.0/0', gw: config.gateway }],
  })}`
}

export function encodeFailure(error: unknown, cniVersion = '1.0.0'): string {
  const code = error instanceof Refusal ? error.cniCode : CODE_OTHER
  return `1${JSON.stringify({ cniVersion, code, msg: messageOf(error) })}`
}
