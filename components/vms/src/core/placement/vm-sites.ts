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

/** What this file needs to know of a candidate host. */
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

/**
 * Returns whether a VM's hosts stay in one site or are spread. The VM's own rule decides first. A
 * network that is set to survive the loss of a site spreads the others, except those whose memory
 * is replicated: a distant standby would delay each of their responses.
 */
export function sitePolicyOf(
  { rules, tuning, survive = 'memory' }: SitedVm,
  { isLossSurvived }: Pick<Sites, 'isLossSurvived'>,
): SitePolicy {
  if (rules?.sites === 'one' || rules?.sites === 'spread') return rules.sites
  const isSpread = tuning?.selection === 'spread' || (isLossSurvived && survive !== 'memory')
  return isSpread ? 'spread' : 'one'
}

/**
 * Returns a comparator of candidates for a further host of a VM, the best first. A spread VM
 * prefers the sites with the fewest of its hosts, and any other the site of its guest. Ties go to
 * the trust domain with the fewest of its hosts.
 *
 * @param chosen - the hosts that the VM already has. The first one runs the guest.
 */
export function orderBySite(
  chosen: readonly SitedHost[],
): (one: SitedHost, other: SitedHost) => number {
  const guestSite = chosen[0]?.siting?.site
  const sitePenalty = ({ siting }: SitedHost): number => {
    if (siting?.policy === 'spread')
      return chosen.filter((host) => host.siting?.site === siting.site).length
    return Number(guestSite !== undefined && guestSite !== siting?.site)
  }
  const domainPenalty = ({ domain }: SitedHost): number =>
    domain === undefined ? 0 : chosen.filter((host) => host.domain === domain).length
  return (one, other) =>
    sitePenalty(one) - sitePenalty(other) || domainPenalty(one) - domainPenalty(other)
}

/**
 * Returns a sentence on the delay that distant standbys add, or undefined if they add none. The
 * first of `hosts` runs the guest.
 */
export function siteDelayOf(
  { survive = 'memory', hosts }: Pick<GuestSize, 'survive'> & { readonly hosts: readonly string[] },
  known: readonly SitedHost[],
): string | undefined {
  if (survive === 'restart') return undefined
  const sites = known.find(({ siting }) => siting)?.siting?.sites
  return describeSiteDelay(sites, hosts, survive === 'disk' ? 'each disk write' : 'each response')
}

/**
 * Returns the site in which the standbys must be, or undefined if they may be anywhere. They may
 * leave the guest's site if it has too few machines, but not because one of those is down or full.
 *
 * @param hostsWanted - the number of standbys, plus one for the guest
 * @param excluded - the nodes that meet the VM's `require`, but can never host it
 */
export function requiredSite(
  guestHost: SitedHost | undefined,
  hostsWanted: number,
  excluded: readonly SitedHost[],
): string | undefined {
  if (guestHost?.siting?.policy !== 'one') return undefined
  const { site, hostCount } = guestHost.siting
  const unusable = excluded.filter((one) => one !== guestHost && one.siting?.site === site)
  return hostCount - unusable.length >= hostsWanted ? site : undefined
}
