import type { ProjectPort } from './project-source.ts'

const LOOPBACK = '127.0.0.1'

export function isForHouse({ address }: ProjectPort): boolean {
  return address?.startsWith('127.') !== true
}

/**
 * Ports as the house takes and lists them, neighbours in one row.
 *
 * @param hasRange - without addresses in the house, all are for the gateways' own programs
 */
export function housePortsOf(ports: readonly ProjectPort[], hasRange: boolean): string[] {
  const rows: {
    readonly before: string
    readonly protocol: string
    first: number
    last: number
  }[] = []
  for (const one of ports.toSorted((a, b) => a.port - b.port)) {
    const { port, protocol } = one
    const address = hasRange || !isForHouse(one) ? one.address : LOOPBACK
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
