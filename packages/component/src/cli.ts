/** The building blocks for a component's command-line interface. */
export {
  type ActionContext,
  type CommandAction,
  commandAction,
  lazyActions,
} from './cli/actions.ts'
export { readBounded } from './machine/bounded-file.ts'
export { checkArgument } from './cli/checked-argument.ts'
export type {
  Act,
  Action,
  AddCommand,
  CommandContext,
  OutputFormat,
  Streams,
} from './cli/context.ts'
export { configGroupOf } from './cli/config-group.ts'
export { declaredCommands, type InputSchema } from './cli/declared-commands.ts'
export { addDefaultCommand } from './cli/default-command.ts'
export { createDevFolder, findDevNetworks } from './cli/dev-networks.ts'
export { inOneLine } from './core/escape.ts'
export {
  CURRENT_CONTEXT_FILE,
  currentContext,
  findNode,
  hasMember,
  isFound,
} from './cli/found-node.ts'
export { duration, integer, mebibytes, milliseconds } from './cli/integer.ts'
export { internalOf } from './cli/internal.ts'
export { isServedToItsEnd, serveUntilEnd, untilEnd } from './cli/lifetime.ts'
export { writeNewFile } from './cli/new-file.ts'
export { nodeGroupOf } from './cli/node-group.ts'
export {
  addNodeOptions,
  addPlaceOptions,
  contextFolderOf,
  contextsFolderOf,
  type NodeOptions,
  pathsOf,
  seeksNode,
} from './cli/node-options.ts'
export { createOutput, type Output, type OutputInit } from './cli/output.ts'
export {
  type AddPlainCommand,
  type PlainArgument,
  type PlainCommand,
  plainCommands,
  type PlainInput,
  type PlainLines,
  type PlainOption,
  type PlainTable,
} from './cli/plain-commands.ts'
export { acceptLosses, isAsked } from './cli/accept-losses.ts'
export { confirm, prompt } from './cli/prompt.ts'
export { asRaw } from './cli/raw.ts'
export { RenamedOption } from './cli/renamed-option.ts'
export { repeated } from './cli/repeated.ts'
export { addRuleOptions, rulesIn } from './cli/rule-options.ts'
export {
  readLogin,
  readPassword,
  readToken,
  type SecretInit,
  withPassphrase,
} from './cli/secret-source.ts'
export { renderTable } from './cli/table.ts'
export { renderDuration } from './core/units.ts'
export { printsVerbatim, printVerbatim } from './cli/verbatim.ts'
export { yesOption } from './cli/yes-option.ts'
export {
  type ConfigFlags,
  type ConfigSource,
  type LocalConfig,
  type LocalNode,
  localNodeOf,
} from './cli/local-node.ts'
