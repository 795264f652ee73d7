import type { DevPart, Paths } from '@mycelium/component'
import {
  type CommandContext,
  type ConfigSource,
  createDevFolder,
  findDevNetworks,
  isFound,
  type NodeOptions,
  pathsOf,
} from '@mycelium/component/cli'
import { devLines } from '@mycelium/setup/core'
import { configOf } from '../../config/read-config.ts'
import { runCommand } from '../run-command.ts'

/** The resources of `up --dev`, other than its daemon. */
export interface DevNetwork extends AsyncDisposable {
  readonly dataFolder: string
  /** Configuration values for the dev network. Flags override them. */
  readonly source: ConfigSource
  /** Creates the network if it does not exist yet. */
  found(paths: Paths): Promise<void>
  /** Returns the lines to show the user once the network is up. */
  lines(): Promise<readonly string[]>
}

/**
 * Prepares a development node, which listens on a free loopback port and has the dev settings of
 * its components. Rejects if the configuration is invalid.
 */
export async function openDevNetwork(
  options: NodeOptions,
  flags: readonly ConfigSource[],
  { signal, isLive, progress, typed }: CommandContext,
): Promise<DevNetwork> {
  await using opened = new AsyncDisposableStack()
  const { dataFolder } = opened.use(await createDevFolder(options.dataDir))
  const effective = await configOf(pathsOf({ ...options, dataDir: dataFolder }), flags)
  const parts: DevPart[] = []
  // Higher-level components come first, because their suggestions interest users most.
  for (const component of effective.composition.components.toReversed()) {
    const part = await component.dev?.({ ...effective, keptIn: options.dataDir, signal })
    if (part === undefined) continue
    opened.defer(async () => await part[Symbol.asyncDispose]?.())
    parts.push(part)
  }
  const values = Object.fromEntries(parts.flatMap((part) => Object.entries(part.values ?? {})))
  const ends = opened.move()
  return {
    dataFolder,
    source: { name: '--dev', values: { listen: ['/ip4/127.0.0.1/tcp/0'], ...values } },
    found: async (paths) => {
      const { network } = await runCommand('identity.show', {}, { paths, signal })
      if (network !== undefined) return
      await runCommand('init', { name: 'dev' }, { paths, signal })
      // Programs wait for this line.
      if (!isLive) progress(`a new network; talk to it with --data-dir ${paths.dataFolder}`)
    },
    lines: async () => {
      const isNamed = !(await isFound()) || (await findDevNetworks()).length > 1
      const named = isNamed ? dataFolder : options.dataDir
      return devLines({ keptIn: options.dataDir, parts }, (text) => typed(text, named))
    },
    [Symbol.asyncDispose]: () => ends.disposeAsync(),
  }
}
