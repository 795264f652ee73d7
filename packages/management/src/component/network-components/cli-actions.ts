/** What the subcommands of `mycelium component` do. It is loaded only when one of them runs. */
import type { ResultOf } from '@mycelium/component'
import {
  type CommandContext,
  type NodeOptions,
  pathsOf,
  renderTable,
} from '@mycelium/component/cli'
import type { Command } from 'commander'
import { upload } from '../archive-upload.ts'
import { type Commands, runCommand } from './commands.ts'

type Action<Options> = (
  options: Options,
  context: CommandContext,
  command: Command,
) => Promise<void>

export const pack: Action<{ readonly key: string; readonly as: string }> = async (
  { key, as: version },
  context,
  { args: [source = '', out = ''], parent },
) => {
  const taken = (parent?.parent?.commands ?? []).flatMap((one) => [one.name(), ...one.aliases()])
  const { packComponent } = await import('./pack.ts')
  const { id, manifest } = await packComponent({ source, out, key, version, taken })
  const { name } = manifest
  context.result('mycelium.component.pack/1', { name, version, id, file: out }, () => [
    `${name} ${version} is in ${out}`,
    `id  ${id}`,
  ])
}

export const add: Action<NodeOptions & { readonly holdSeconds: number }> = async (
  options,
  context,
  { args: [file = ''] },
) => {
  const command = { name: 'component.add', input: { holdSeconds: options.holdSeconds } }
  const via = {
    paths: pathsOf(options),
    signal: context.signal,
    onProgress: (line: string) => context.progress(line),
  }
  const added = (await upload(file, command, via)) as ResultOf<Commands['component.add']>
  context.result('mycelium.component.add/1', added, () => [
    `${added.name} ${added.version} is added. Each node loads it when it needs it.`,
  ])
}

export const remove: Action<NodeOptions> = async (options, context, { args: [name = ''] }) => {
  const via = { paths: pathsOf(options), signal: context.signal }
  const removed = await runCommand('component.remove', { name }, via)
  context.result('mycelium.component.remove/1', removed, () => [
    `${name} is removed. Its records and its directory components/${name} on each node stay.`,
  ])
}

export const list: Action<NodeOptions> = async (options, context) => {
  const via = { paths: pathsOf(options), signal: context.signal }
  const result = await runCommand('component.list', {}, via)
  const rows = result.components.map(({ name, version, id, isCandidate, state, message }) => [
    name,
    isCandidate ? `${version} (being tried)` : version,
    id.slice(0, 16),
    message === undefined ? state : `${state}: ${message}`,
  ])
  context.result('mycelium.component.list/1', result, () =>
    rows.length === 0
      ? [context.typed('the network has no components: add one with mycelium component add FILE')]
      : renderTable(['NAME', 'VERSION', 'ID', 'ON THIS NODE'], rows),
  )
}
