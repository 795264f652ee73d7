/** What the subcommands of `mycelium component` do. It is loaded only when one of them runs. */
import type { ResultOf } from '@mycelium/component'
import { type CommandContext, type NodeOptions, pathsOf } from '@mycelium/component/cli'
import type { Command } from 'commander'
import { upload } from '../archive-upload.ts'
import type { Commands } from './commands.ts'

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
