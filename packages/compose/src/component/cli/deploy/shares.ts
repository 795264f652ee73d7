/** Looks up the shares for a deploy, and describes them in its plan. */
import { clientOf, codeOf } from '@mycelium/component'
import { type CommandContext, pathsOf } from '@mycelium/component/cli'
import type { ProjectSource } from '../../../core/model/project-source.ts'
import type { Survival } from '../../../core/model/survival-costs.ts'
import { parseShareUrl } from '../../../core/model/share-location.ts'
import { ownAddressNeeded } from '../../../core/model/share-mount.ts'
import type { ReadProjectInit } from '../../../read/read-init.ts'
import { SHARE_COMMANDS } from '../../shares/commands.ts'
import { rows } from './lines.ts'
import type { ProjectOptions } from './options.ts'

/** Returns a function that asks the node for the shares, and for a project's earlier `--share`. */
export function shareFinder(
  options: ProjectOptions,
  { signal }: CommandContext,
): NonNullable<ReadProjectInit['findShares']> {
  return async (project) => {
    const init = { paths: pathsOf(options), signal }
    const { shares } = await clientOf(SHARE_COMMANDS)('share.list', {}, init).catch(
      (error: unknown) => {
        // A plan needs no node, and a daemon of an earlier release does not have the command.
        const isOld = String(error).includes('there is no command')
        if (isOld || codeOf(error) === 'ERR_NODE_NOT_RUNNING') return { shares: [] }
        // A remote caller may deploy without the right to use shares.
        if (codeOf(error) === 'ERR_NODE_FORBIDDEN') return { shares: [] }
        throw error
      },
    )
    const known = shares.flatMap(({ name, revision, address, url }) => {
      const location = parseShareUrl(url)
      return typeof location === 'string' ? [] : [{ ...location, name, revision, address }]
    })
    const paths = shares.flatMap(({ name, usedBy }) =>
      (usedBy.find((one) => one.project === project)?.paths ?? []).map(
        (path) => [path, name] as const,
      ),
    )
    return { known, paths: Object.fromEntries(paths) }
  }
}

/** Names the project's shares and what they cost. */
export function shareLines(
  { name: project, shares = [], sharePaths = {} }: ProjectSource,
  survive: Survival,
): string[] {
  if (shares.length === 0) return []
  const named = [...new Set(shares.map(({ name }) => name))].map((name) => {
    const paths = Object.keys(sharePaths).filter((path) => sharePaths[path] === name)
    return paths.length === 0 ? name : `${name} for ${paths.join(', ')}`
  })
  const costs =
    survive === 'memory'
      ? [
          'each request waits for a checkpoint, and each byte read is also sent to the standby',
          'for large or many files, --survive disk is faster',
        ]
      : ['if its host fails, writes that were not flushed to the NAS are lost']
  return rows('shares', [
    named.join('; '),
    `their data has no replicas, and ${project} waits while the NAS is unreachable`,
    ...costs,
  ])
}

/** Says what a plan could not check without a node. */
export function uncheckedLines(
  { name, shares = [] }: ProjectSource,
  { shared }: Pick<ProjectOptions, 'shared'>,
): string[] {
  const names = [...new Set(shares.map((one) => one.name))].join(', ')
  return [
    'no node runs here, so the capacity of the hosts was not checked',
    names !== '' &&
      `it was also not checked that these shares have been added, and that the LAN has an ` +
        `address for ${name} to reach them from: ${names}`,
    shared === true &&
      (names === ''
        ? 'it was also not checked that the LAN has a shared address with these ports free'
        : ownAddressNeeded(name).message),
  ].filter((line) => line !== false)
}
