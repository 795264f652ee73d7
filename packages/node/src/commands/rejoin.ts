import { EXIT_OK } from '@mycelium/component'
import {
  type AddCommand,
  addNodeOptions,
  type NodeOptions,
  pathsOf,
  readToken,
} from '@mycelium/component/cli'
import { runCommand } from '../run-command.ts'
import { nodeTypeLabel } from './node-type-option.ts'

interface RejoinOptions extends NodeOptions {
  readonly tokenFile?: string
}

/** Adds `mycelium rejoin`. */
export const addRejoin: AddCommand = (program, act) => {
  addNodeOptions(
    program
      .command('rejoin')
      .description('Readmit this node, keeping its ID and data')
      .option('--token-file <file>', 'read the token from this file; - for standard input'),
  ).action(
    act(async (options: RejoinOptions, context) => {
      const source = { flag: '--token-file', variable: 'MYCELIUM_TOKEN_FILE' }
      const token = await readToken({ what: 'token', ...source, file: options.tokenFile }, context)
      const init = { paths: pathsOf(options), signal: context.signal }
      const identity = await runCommand('rejoin', { token: token.reveal() }, init)
      context.result('mycelium.identity/1', identity, () => [
        `this node is a member of ${identity.networkName ?? ''} again, as a ` +
          `${nodeTypeLabel(identity.nodeType)} node with the same id and data`,
      ])
      return EXIT_OK
    }),
  )
}
