/** Keeps the hosts of a VM in one site, or spreads them over the sites (ADR 155). */
import { describeSiteDelay, type SitePolicy, type Sites } from '@mycelium/component/core'
import type { NodeId } from '@mycelium/interface'
import type { GuestSize } from '../memory/vm-memory.ts'

/** The site of a node, and what the VM that is being placed asks of it. */
export interface Siting {
  readonly site: string
  readonly policy: SitePolicy
  /** The nodes of the site that host VMs and meet the VM's `require`, even if unreachable. */
  readonly hostCount: number
  /** All sites of the network. */
  readonly sites: Sites
}

interface SitedHost {
  readonly node: NodeId
  readonly siting?: Siting | undefined
  /** Its trust domain, if it would store a replica of the VM's volume. */
  readonly domain?: string | undefined
}

interface SitedVm extends Pick<GuestSize, 'survive'> {
  readonly rules?: { readonly sites?: SitePolicy | 'default' | undefined } | undefined
  readonly tuning?: { readonly selection?: string } | undefined
}

/** A memory standby delays every response, so the network's setting alone does not move it away. */
export function sitePolicyOf(
  { rules, tuning, survive = 'memory' }: SitedVm,
  { isLossSurvived }: Pick<Sites, 'isLossSurvived'>,
): SitePolicy {
  if (rules?.sites === 'one' || rules?.sites === 'spread') return rules.sites
  const isSpread = tuning?.selection === 'spread' || (isLossSurvived && survive !== 'memory')
  return isSpread ? 'spread' : 'one'
}

/**
 * Orders nodes as further hosts of a VM: by site, and then by how few share their trust domain.
 *
 * @param peers - its other hosts, that of the guest first
 */
export function orderBySite(
  peers: readonly SitedHost[],
): (one: SitedHost, other: SitedHost) => number {
  const costOf = ({ siting }: SitedHost): number => {
    if (siting?.policy === 'spread')
      return peers.filter((peer) => peer.siting?.site === siting.site).length
    const home = peers[0]?.siting?.site
    return Number(home !== undefined && home !== siting?.site)
  }
  const sharing = ({ domain }: SitedHost): number =>
    domain === undefined ? 0 : peers.filter((peer) => peer.domain === domain).length
  return (one, other) => costOf(one) - costOf(other) || sharing(one) - sharing(other)
}

/** Says what hosts in several sites cost the guest, which runs on the first of them. */
export function siteDelayOf(
  { survive = 'memory', hosts }: Pick<GuestSize, 'survive'> & { readonly hosts: readonly string[] },
  known: readonly SitedHost[],
): string | undefined {
  if (survive === 'restart') return undefined
  const sites = known.find(({ siting }) => siting)?.siting?.sites
  return describeSiteDelay(sites, hosts, survive === 'disk' ? 'each disk write' : 'each response')
}

/**
 * Returns the site that the standbys must not leave, if there is one. They leave it only if it has
 * too few machines for them, and not because one of those is down or full.
 *
 * @param guest - the host of the guest
 * @param excluded - the nodes that meet the VM's `require`, and can never host it
 */
export function confiningSite(
  guest: SitedHost | undefined,
  wanted: number,
  excluded: readonly SitedHost[],
): string | undefined {
  if (guest?.siting?.policy !== 'one') return undefined
  const { site, hostCount } = guest.siting
  const unusable = excluded.filter((one) => one !== guest && one.siting?.site === site)
  return hostCount - unusable.length >= wanted ? site : undefined
}
