import { hash } from 'node:crypto'
import { acquireLock, codeOf, isFullNode, ReconcileLoop } from '@mycelium/component'
import { isLocalName, type SiteRecord } from '@mycelium/compose/component'
import { isCheckDue } from '../core/schedule.ts'
import { checkSite } from './check-site.ts'
import type { Context } from './context.ts'

const POLL_INTERVAL_MS = 5_000
/** How long a check waits after the death of the node that began it. */
const LEASE_TTL_MS = 30_000
/** The most checks of one node at a time. */
const CHECKS_MAX = 4

/** Checks the sites that are due, each on the full node that gets its lease. Never rejects. */
export async function reconcile(context: Context, signal: AbortSignal): Promise<void> {
  const { sites, logger } = context
  const init = { name: 'https', intervalMs: POLL_INTERVAL_MS, signal }
  const loop = new ReconcileLoop(context, { ...init, failureLevel: 'debug' })
  const running = new Map<string, Promise<void>>()
  await using _sites = sites.follow(() => loop.wake())
  await loop.run(async () => {
    if (!isFullNode(context)) return
    for (const { project } of sites.all.filter((site) => isDue(context, site))) {
      if (running.has(project) || running.size === CHECKS_MAX) continue
      const checking = checkUnderLease(context, project, signal).catch((error: unknown) => {
        if (signal.aborted || codeOf(error) === 'ERR_LEASE_HELD') return
        logger.log('debug', 'a check of certificates failed', { project, error: String(error) })
      })
      running.set(
        project,
        checking.finally(() => running.delete(project)),
      )
    }
  })
  await Promise.all(running.values())
}

function isDue(context: Context, site: SiteRecord): boolean {
  return isCheckDue(site, context.clock.unixMs(), authorityOf(context, site))
}

function authorityOf({ access }: Context, { names }: SiteRecord): string | undefined {
  const { certificate } = access.authority
  return certificate && names.some(isLocalName) ? hash('sha256', certificate) : undefined
}

async function checkUnderLease(
  context: Context,
  project: string,
  stopped: AbortSignal,
): Promise<void> {
  const { sites, clock } = context
  const options = { ttlMs: LEASE_TTL_MS, wait: false, signal: stopped }
  await using lock = await acquireLock(context, `https/${project}`, options)
  const { signal } = lock
  const site = await sites.find(project, { signal })
  if (site && isDue(context, site)) {
    const at = clock.unixMs()
    // A CA that is replaced during the check needs another one. The first check may create it.
    const before = authorityOf(context, site)
    const certificates = await checkSite(context, site, signal)
    const hasFailed = certificates.some(({ problem }) => problem)
    const failures = hasFailed ? (site.checked?.failures ?? 0) + 1 : 0
    const authority = before ?? authorityOf(context, site)
    const checked = { revision: site.revision, at, failures, certificates, authority }
    await sites.replace(project, (now) => now && { ...now, checked }, { signal })
  }
}
