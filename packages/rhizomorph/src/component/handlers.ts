import { type Handlers, type NodeContext, UsageError } from '@mycelium/component'
import type { NodeId } from '@mycelium/interface'
import type { LINKS_COMMANDS } from './commands.ts'
import { describeLinks } from './describe.ts'
import type { LinksPart } from './link-manager.ts'
import type { MeasuredRates } from './measured-rates.ts'

/** The timeout for a whole benchmark of all links. */
const BENCH_MS_MAX = 10 * 60_000

/**
 * Returns the handlers of the commands that list and measure links.
 * @param rates - gets the last measured bytes per second to each node
 */
export function linksHandlers(
  context: NodeContext,
  links: LinksPart,
  rates: MeasuredRates,
): Handlers<typeof LINKS_COMMANDS> {
  const { channels } = links
  const checkMember = (node: string): void => {
    if (context.members().some((member) => member.node === node)) return
    throw new UsageError(`${node} is not a known member: see mycelium nodes`)
  }
  return {
    'links.list': ({ node }) => {
      if (node !== undefined) checkMember(node)
      return describeLinks(links, node)
    },
    'links.check': async () => ({ directions: await links.checkPorts() }),
    'bench.net': async ({ node, seconds }, { signal: gone }) => {
      checkMember(node)
      const timeout = AbortSignal.timeout(BENCH_MS_MAX)
      const signal = gone ? AbortSignal.any([gone, timeout]) : timeout
      const deps = { channels, random: context.random }
      const { benchNet } = await import('./net-bench-client.ts')
      const rows = await benchNet(deps, { node: node as NodeId, seconds, signal })
      for (const row of rows) if (row.kind === 'all') await rates.set(node, row.bytesPerSecond)
      return {
        rows: rows.map(({ roundTripMs: rttMs, ...row }) => ({ ...row, ...(rttMs && { rttMs }) })),
      }
    },
  }
}
