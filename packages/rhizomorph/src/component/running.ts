import {
  type Links,
  type NodeContext,
  type RunningComponent,
  UsageError,
} from '@mycelium/component'
import type { NodeId } from '@mycelium/interface'
import type { LINKS_COMMANDS } from './commands.ts'
import { linksList, LinksPart } from './link-manager.ts'
import { benchNet } from './net-bench.ts'
import type { LinksConfig } from './settings.ts'

/** A measurement of all links, each for its time. */
const BENCH_MS_MAX = 10 * 60_000

/** Comes with `needs: ['links']`: the contract, and what a process needs for links of its own. */
export interface NodeLinks extends Links {
  readonly links: Pick<LinksPart, 'ask' | 'hosts' | 'standings'>
}

export function createLinks(
  context: NodeContext,
  config: LinksConfig,
): RunningComponent<typeof LINKS_COMMANDS> {
  const links = new LinksPart(context, config)
  const { channels } = links
  const checkMember = (node: string): void => {
    if (context.members().some((member) => member.node === node)) return
    throw new UsageError(`${node} is no member that this node knows: see mycelium nodes`)
  }
  return {
    start: () => links.start(),
    provides: { channels, links } satisfies NodeLinks,
    handlers: {
      'links.list': ({ node }) => {
        if (node !== undefined) checkMember(node)
        return linksList(links, node)
      },
      'bench.net': async ({ node, seconds }, { signal: gone }) => {
        checkMember(node)
        const timeout = AbortSignal.timeout(BENCH_MS_MAX)
        const signal = gone ? AbortSignal.any([gone, timeout]) : timeout
        const deps = { channels, random: context.random }
        const rows = await benchNet(deps, { node: node as NodeId, seconds, signal })
        return {
          rows: rows.map(({ roundTripMs: rttMs, ...row }) => ({ ...row, ...(rttMs && { rttMs }) })),
        }
      },
    },
    [Symbol.asyncDispose]: () => links[Symbol.asyncDispose](),
  }
}
