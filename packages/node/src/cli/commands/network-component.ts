/**
 * The command line of a component from the network. The daemon describes its commands, so that its
 * code never runs in this process, which may have more privileges than the daemon.
 */
import { ask, type CommandSpec, type ComponentOutline, nothing } from '@mycelium/component'
import {
  declaredCommands,
  findNode,
  inOneLine,
  type NodeOptions,
  pathsOf,
  untilEnd,
} from '@mycelium/component/cli'
import { COMPONENT_PATH } from '@mycelium/component/host'
import { Composition, NODE } from '../../composition.ts'
import { COMPONENT_LOOKUP_MS_MAX } from '../../constants.ts'

/** The time that a daemon gets to fetch and start a component, before it runs the command. */
const LOAD_MS_MAX = 120_000

/** Adds the component `name` to a composition, if a daemon runs and its network has one. */
export async function withNetworkComponent(
  composition: Composition,
  { name, options }: { readonly name: string; readonly options: NodeOptions },
): Promise<Composition> {
  // Without an answer, the word is reported as an unknown command.
  const outline = await outlineOf(name, options).catch(() => undefined)
  if (outline === undefined) return composition
  const commands = Object.entries(outline.commands)
  const specs = commands.map(([command, { summary, silenceMs = 0 }]): [string, CommandSpec] => [
    command,
    {
      summary: inOneLine(summary),
      authority: 'admin',
      where: 'daemon',
      silenceMs: silenceMs + LOAD_MS_MAX,
      input: nothing,
      output: nothing,
    },
  ])
  const inputs = commands.map(([command, { input }]) => [command, input] as const)
  const cli = declaredCommands(Object.fromEntries(specs), Object.fromEntries(inputs))
  return new Composition([...composition.components.filter((one) => one !== NODE), { name, cli }])
}

async function outlineOf(
  name: string,
  options: NodeOptions,
): Promise<ComponentOutline | undefined> {
  const { socket } = pathsOf(await findNode(options, { hint: () => {} }))
  const limits = { signal: untilEnd(), silenceMs: 2 * COMPONENT_LOOKUP_MS_MAX }
  const { status, text } = await ask(socket, { method: 'GET', path: COMPONENT_PATH + name }, limits)
  return status === 200 ? (JSON.parse(text) as ComponentOutline) : undefined
}
