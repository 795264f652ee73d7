/** Which VM has which address and ports in the house. */
import { formatIpv4, parseIpv4 } from '@mycelium/interface/ipv4'
import { parseIpv4Interface } from '../ipv4.ts'
import { eachPort, isLocal, type Port, type Ports } from './ports.ts'

export const RANGE_ADDRESSES_MAX = 256
/** As many as a gateway serves. */
export const PUBLICATIONS_MAX = 64
/** Of one VM: each may cost a socket. */
export const PORTS_MAX = 1_024

/** Both belong to it. */
export interface AddressRange {
  readonly first: number
  readonly last: number
}

export interface Publication {
  readonly vm: string
  /** Of the VM: another of its name is not published by that. */
  readonly id: string
  /** Absent: all its ports are local. */
  readonly address?: string
  readonly isShared: boolean
  /** Only local ones have an address. */
  readonly ports: readonly Ports[]
}

export interface HousePlan {
  readonly range?: AddressRange
  readonly publications: readonly Publication[]
}

export interface Refusal {
  readonly problem: string
  /** Somebody else has what is wanted. */
  readonly isTaken?: boolean
}

/** Of `192.168.1.240-192.168.1.249`, `192.168.1.240-249`, `192.168.1.240/29` or one address. */
export function parseRange(text: string): AddressRange | Refusal {
  const [, start = '', end = start, prefix = '32'] =
    /^([\d.]+)(?:-([\d.]+)|\/([12]?\d|3[012]))?$/.exec(text) ?? []
  const first = parseIpv4Interface(`${start}/8`)?.host
  const named = parseIpv4(end.includes('.') ? end : start.replace(/\d+$/, end))
  const size = 2 ** (32 - Number(prefix))
  if (first === undefined || named === undefined || named < first || first % size !== 0) {
    return { problem: `${text} is no range: it must be like 192.168.1.240-249 or 192.168.1.240/29` }
  }
  const last = named + size - 1
  if (last - first < RANGE_ADDRESSES_MAX) return { first, last }
  return { problem: `${text} has more than ${RANGE_ADDRESSES_MAX} addresses` }
}

export function formatRange({ first, last }: AddressRange): string {
  return [...new Set([first, last])].map(formatIpv4).join('-')
}

function addressesOf(range: AddressRange | undefined): readonly string[] {
  if (range === undefined) return []
  return Array.from({ length: range.last - range.first + 1 }, (_, at) =>
    formatIpv4(range.first + at),
  )
}

export function withRange(
  { publications }: HousePlan,
  range: AddressRange | undefined,
): HousePlan | Refusal {
  const all = addressesOf(range)
  const outside = publications.find(({ address }) => address && !all.includes(address))
  if (outside === undefined) return { ...(range && { range }), publications }
  const { vm, address } = outside
  return { problem: `${vm} has ${address}. To do: mycelium lan unpublish ${vm}`, isTaken: true }
}

export function without(plan: HousePlan, name: string): HousePlan {
  return { ...plan, publications: plan.publications.filter(({ vm }) => vm !== name) }
}

/** Its ports may name an address of the range. */
export type Wish = Omit<Publication, 'address'>

/**
 * A VM keeps its address where it can. Those that share one move together.
 *
 * @param strangers - who was found to have an address, by address
 */
export function withPublication(
  plan: HousePlan,
  wish: Wish,
  strangers: ReadonlyMap<string, string> = new Map(),
): HousePlan | Refusal {
  const others = without(plan, wish.vm).publications
  if (others.length >= PUBLICATIONS_MAX)
    return { problem: `at most ${PUBLICATIONS_MAX} VMs can be published`, isTaken: true }
  if (wish.ports.reduce((sum, { count }) => sum + count, 0) > PORTS_MAX)
    return { problem: `a VM can publish at most ${PORTS_MAX} ports` }
  const address = wish.ports.every(isLocal) ? undefined : chooseAddress(plan, wish, strangers)
  if (typeof address === 'object') return address
  const isShared = wish.isShared && address !== undefined
  const ports = wish.ports.map((one): Ports => {
    const { protocol, own, guest, count } = one
    return isLocal(one) ? one : { protocol, own, guest, count }
  })
  const publications = [
    ...others.map((other) => (isShared && other.isShared ? { ...other, address } : other)),
    { ...wish, ...(address && { address }), isShared, ports },
  ]
  return clashIn(publications) ?? { ...plan, publications }
}

function chooseAddress(
  { range, publications }: HousePlan,
  wish: Wish,
  strangers: ReadonlyMap<string, string>,
): string | Refusal {
  if (range === undefined) {
    return {
      problem:
        'no addresses are set aside. To do: name some that your router gives to nobody, as in ' +
        'mycelium lan range 192.168.1.240-249',
    }
  }
  const others = publications.filter(({ vm }) => vm !== wish.vm)
  const ownerOf = (address: string): string | undefined =>
    strangers.get(address) ??
    others.find((one) => one.address === address && !(one.isShared && wish.isShared))?.vm
  const all = addressesOf(range)
  const shared = others.find(({ isShared }) => isShared && wish.isShared)?.address
  const [named, second] = new Set(
    wish.ports.flatMap((one) => (isLocal(one) ? [] : (one.address ?? []))),
  )
  if (second !== undefined) return { problem: `a VM has one address, not ${named} and ${second}` }
  if (named !== undefined) {
    if (!all.includes(named))
      return { problem: `${named} is not in the range ${formatRange(range)}` }
    if (shared && shared !== named)
      return { problem: `the shared address is ${shared}, not ${named}` }
    const owner = ownerOf(named)
    return owner === undefined ? named : { problem: `${owner} has ${named}`, isTaken: true }
  }
  const before = publications.find(({ vm }) => vm === wish.vm)?.address
  const free = [shared, before, ...all].find((one) => one && ownerOf(one) === undefined)
  const remedy = 'set more aside, or publish several VMs with --shared'
  return (
    free ?? { problem: `no address of ${formatRange(range)} is free: ${remedy}`, isTaken: true }
  )
}

function clashIn(publications: readonly Publication[]): Refusal | undefined {
  const owners = new Map<string, string>()
  for (const { vm, address, ports } of publications) {
    for (const port of eachPort(ports)) {
      const place = placeOf(port.address ?? address ?? '', port)
      const owner = owners.get(place)
      if (owner === vm) return { problem: `the port ${port.own}/${port.protocol} is named twice` }
      if (owner) return { problem: `${owner} has ${place}: take another port`, isTaken: true }
      owners.set(place, vm)
    }
  }
  return undefined
}

export function placeOf(
  address: string,
  { own, protocol }: Pick<Port, 'own' | 'protocol'>,
): string {
  return `${address}:${own}/${protocol}`
}

/** With what a VM had before, unless that has gone to another meanwhile. */
export function restored(plan: HousePlan, before: Publication | undefined): HousePlan {
  if (before === undefined) return plan
  const { address, isShared } = before
  const ports = before.ports.map((one) => (address && !isShared ? { address, ...one } : one))
  const after = withPublication(
    { ...plan, publications: [...plan.publications, before] },
    { ...before, ports },
  )
  return 'problem' in after ? plan : after
}
