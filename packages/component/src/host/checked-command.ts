import type * as z from 'zod'
import type { CommandSpec } from '../commands/command-spec.ts'
import { nodeId } from '../commands/command-values.ts'
import { examine } from '../commands/complaint.ts'
import type { Component } from '../contract/component.ts'
import { type NodeNames, resolveNodeName } from '../core/node-names.ts'
import { UsageError } from '../errors.ts'

/** A request to run a command. `input` has been parsed with the schema of `name`. */
export interface NodeCommand {
  readonly name: string
  readonly input: Record<string, unknown>
}

/** A command's spec and the component that declares it. */
export interface OwnedCommand {
  readonly spec: CommandSpec
  readonly owner: Component
}

/**
 * Validates a command's input and applies its defaults. Wherever the input takes a node id, it may
 * have one of `names` instead.
 *
 * @throws {UsageError} if the command or a name is unknown, or the input is invalid
 */
export function checkedCommand(
  { commands }: { readonly commands: ReadonlyMap<string, OwnedCommand> },
  name: string,
  given: unknown,
  names: NodeNames = new Map(),
): NodeCommand {
  const { spec } = commands.get(name) ?? {}
  if (spec === undefined) throw new UsageError('there is no such command')
  const first = examine(spec.input, given)
  const { data, complaint } =
    first.complaint === undefined ? first : examine(spec.input, withIds(spec.input, given, names))
  if (complaint !== undefined) throw new UsageError(`${name}: ${complaint}`)
  return { name, input: data }
}

/** Returns a copy of the input with an id for each name that the schema refuses as a node id. */
function withIds(schema: z.ZodType, given: unknown, names: NodeNames): unknown {
  type Fields = Record<PropertyKey, unknown>
  const root = { input: structuredClone(given) }
  // Patterns are compared, because a component may bring its own copy of the schema.
  const idPattern = patternOf(nodeId.safeParse('').error?.issues[0])
  for (const issue of schema.safeParse(given).error?.issues ?? []) {
    if (patternOf(issue) !== idPattern) continue
    const path = ['input', ...issue.path]
    const key = path.pop() ?? ''
    // SAFETY: an issue's path leads through objects and arrays to the refused text.
    const parent = path.reduce<Fields>((fields, step) => fields[step] as Fields, root)
    parent[key] = resolveNodeName(String(parent[key]), names)
  }
  return root.input
}

function patternOf(issue: z.core.$ZodIssue | undefined): string | undefined {
  return issue?.code === 'invalid_format' ? issue.pattern : undefined
}
