/** Gives CoreDNS the `.internal` names of projects and VMs, as a zone file (RFC 1035). */

const TTL_SECONDS = 10
const RELOAD = 'reload 2s'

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
export function k3sZoneFilesOf(zone: string, zoneFile: string): Record<string, string> {
  return {
    'mycelium.override': `file /etc/coredns/custom/mycelium.zone ${zone} {\n  ${RELOAD}\n}\n`,
    'mycelium.zone': zoneFile,
  }
}
