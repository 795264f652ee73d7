import type { ProjectPort } from './project-source.ts'

const LOOPBACK = '127.0.0.1'

/** True if a port is published on the LAN, and not only on loopback. */
export function isForLan({ address }: ProjectPort): boolean {
  return address?.startsWith('127.') !== true
}

/**
 * Formats ports as the `lan` commands accept and list them, merging adjacent ports into ranges.
 *
 * @param hasRange - if the LAN has no address range, all ports go on the gateways' loopback
 */
export function lanPortsOf(ports: readonly ProjectPort[], hasRange: boolean): string[] {
  const rows: {
    readonly before: string
    readonly protocol: string
    first: number
    last: number
  }[] = []
  for (const one of ports.toSorted((a, b) => a.port - b.port)) {
    const { port, protocol } = one
    const address = hasRange || !isForLan(one) ? one.address : LOOPBACK
    const before = address === undefined ? '' : `${address}:`
    const row = rows.findLast((row) => row.before === before && row.protocol === protocol)
    if (row !== undefined && port <= row.last + 1) row.last = port
    else rows.push({ before, protocol, first: port, last: port })
  }
  return rows.map(({ before, protocol, first, last }) => {
    const numbers = first === last ? `${first}` : `${first}-${last}`
    return `${before}${numbers}:${numbers}/${protocol}`
  })
}
