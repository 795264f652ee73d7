/** Gives CoreDNS the `.internal` names of projects, VMs and tasks, as zone files (RFC 1035). */

const TTL_SECONDS = 10
const RELOAD = 'reload 2s'

export interface ZoneFile {
  /** The name of its file in the ConfigMap of K3s. */
  readonly key: string
  readonly zone: string
  readonly text: string
}

/** @param serial - CoreDNS reloads the file when this number differs from the one that it has */
export function zoneFileOf(
  guests: readonly { readonly name: string; readonly address: string }[],
  serial: number,
): string {
  const authority = `@ ${TTL_SECONDS} IN SOA @ @ ${serial} 3600 600 86400 ${TTL_SECONDS}\n`
  const records = guests.map(({ name, address }) => `${name} ${TTL_SECONDS} IN A ${address}\n`)
  return authority + records.toSorted().join('')
}

export function zonePathOf(folder: string, zone: string): string {
  return `${folder}/zones/${zone}`
}

/** Returns the lines of a Corefile that serve the file at {@link zonePathOf} once it exists. */
export function zoneDirectivesOf(folder: string): string[] {
  const directory = JSON.stringify(zonePathOf(folder, ''))
  return ['  auto {', `    directory ${directory} ^(.+[.]internal)$ {1}`, `    ${RELOAD}`, '  }']
}

/** Returns our entries of the ConfigMap that K3s mounts in CoreDNS and imports in its Corefile. */
export function k3sZoneFilesOf(zones: readonly ZoneFile[]): Record<string, string> {
  const directives = zones.map(
    ({ key, zone }) => `file /etc/coredns/custom/${key} ${zone} {\n  ${RELOAD}\n}\n`,
  )
  const files = Object.fromEntries(zones.map(({ key, text }) => [key, text]))
  return { ...files, 'mycelium.override': directives.join('') }
}
