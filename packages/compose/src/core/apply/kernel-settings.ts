/**
 * Separates the `sysctls` of a container's own namespaces from those of the whole kernel. Docker
 * refuses the latter, but a project has its kernel to itself.
 */
import { replaceVariables } from '../model/applied-model.ts'
import type { ComposeService, ProjectSource } from '../model/project-source.ts'
import { unescaped } from '../model/variables.ts'

const OF_IPC = /^kernel\.(?:msg(?:max|mnb|mni)|sem|shm(?:all|max|mni|_rmid_forced))$|^fs\.mqueue\./
/** The network settings that only the first network namespace may change. */
const OF_FIRST_NETWORK = [
  /^net\.core\.(?!(?:somaxconn|optmem_max|txrehash|rps_default_mask)$|xfrm_)/,
  /^net\.(?:netfilter\.)?nf_conntrack_(?:max|buckets|expect_max)$/,
  /^net\.ipv4\.(?:(?:tcp|udp)_mem|tcp_(?:max_orphans|low_latency|allowed_congestion_control))$/,
  /^net\.ipv4\.(?:inet_peer_|route\.(?:gc_|max_size|error_|redirect_))/,
  /^net\.ipv[46]\.neigh\.default\./,
]

function isOfGuest(given: string, service: ComposeService): boolean {
  // The runtimes also accept slashes between the parts of a name.
  const name = given.replaceAll('/', '.')
  if (OF_IPC.test(name)) return service['ipc'] === 'host'
  if (!name.startsWith('net.')) return name !== 'kernel.domainname'
  return service['network_mode'] === 'host' || OF_FIRST_NETWORK.some((names) => names.test(name))
}

const settingsOf = (service: ComposeService): [string, unknown][] =>
  Object.entries(service['sysctls'] ?? {})

/** Returns the names and values of a service's settings that apply to the whole guest. */
export function guestSettingsOf(service: ComposeService): (readonly [string, string])[] {
  return settingsOf(service)
    .filter(([name]) => isOfGuest(name, service))
    .map(([name, value]) => [name, String(value)])
}

/** Returns the service with only those settings that the engine accepts. */
export function withoutGuestSettings(service: ComposeService): ComposeService {
  if (guestSettingsOf(service).length === 0) return service
  const own = settingsOf(service).filter(([name]) => !isOfGuest(name, service))
  return { ...service, sysctls: Object.fromEntries(own) }
}

/** Returns `NAME=VALUE` for each setting that a project gives its guest. */
export function guestSettings({ model, environment }: ProjectSource): string[] {
  const all = new Map(Object.values(model.services).flatMap(guestSettingsOf))
  const escaped = (name: string): string => (environment[name] ?? '').split('$').join('$$')
  return [...all].map(([name, value]) => `${name}=${unescaped(replaceVariables(value, escaped))}`)
}
