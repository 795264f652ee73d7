import { readFile } from 'node:fs/promises'
import {
  EXIT_OK,
  type NodeCommands,
  type NodeTypeName,
  type ResultOf,
  UsageError,
} from '@mycelium/component'
import {
  type AddCommand,
  addNodeOptions,
  addPlaceOptions,
  type CommandContext,
  integer,
  type NodeOptions,
  pathsOf,
  printVerbatim,
  readToken,
  type SecretInit,
  withPassphrase,
  writeNewFile,
} from '@mycelium/component/cli'
import {
  type KnownSecret,
  namesOfNodes,
  resolveNodeName,
  summarizeSecrets,
} from '@mycelium/component/core'
import { addMachineAnswers } from '@mycelium/setup/component'
import { Option } from 'commander'
import { warnOfIgnored } from '../read-config.ts'
import { runCommand } from '../run-command.ts'
import { nodeTypeLabel, nodeTypeOption } from './node-type-option.ts'
import { addRejoin } from './rejoin.ts'

interface InitOptions extends NodeOptions {
  readonly name: string
  readonly type: NodeTypeName
  readonly authorityThreshold: number
}

interface JoinOptions extends NodeOptions {
  readonly tokenFile?: string
  readonly at?: string
  readonly systemd?: boolean
  readonly openPorts?: boolean
}

interface RevokeOptions extends NodeOptions {
  readonly reason: 'left' | 'removed' | 'compromised'
}

interface BackupOptions extends NodeOptions {
  readonly passphraseFile?: string
}

/** A longer argument of `join` is taken for a token. A code with spaces has half as many. */
const TYPED_CODE_CHARS_MAX = 32

const FORCE = 'continue even if a volume loses its only replica or key'

interface ForceOptions extends NodeOptions {
  readonly force?: boolean
}

interface RotateOptions extends ForceOptions {
  readonly what: 'certificate' | 'node-key' | 'network-key' | 'isolation-key'
}

/** Adds `mycelium init`, `join`, `leave`, `revoke` and `identity`. */
export const addMembership: AddCommand = (program, act) => {
  addPlaceOptions(
    program
      .command('init')
      .description('Create a network with this node as its first member')
      .requiredOption('--name <name>', 'display name of the network')
      .addOption(nodeTypeOption('type of this node'))
      .option(
        '--authority-threshold <count>',
        'number of authority signatures required to admit a node',
        integer(1, 16),
        1,
      ),
  ).action(act(init))
  addJoin(program, act)
  addNodeOptions(
    program
      .command('leave')
      .description('Remove this node from the network')
      .option('--force', FORCE),
  ).action(act(leave))
  addRejoin(program, act)
  addRevoke(program, act)
  addIdentity(program, act)
}

const addJoin: AddCommand = (program, act) => {
  const join = addPlaceOptions(
    program
      .command('join')
      .description('Join a network with a short code or a token')
      .option('--token-file <file>', 'read the token from this file; - for standard input')
      .option('--at <host>', 'HOST or HOST:PORT of the node that made the code, instead of mDNS')
      .argument('[code]', 'short join code; a token is only accepted from --token-file')
      // A code may be typed with spaces.
      .allowExcessArguments(),
  )
  addMachineAnswers(join)
  join.action(
    act(async (options: JoinOptions, context) => {
      const code = join.args.join(' ')
      if (code.length > TYPED_CODE_CHARS_MAX || code.includes('myc1_')) {
        throw new UsageError(
          'a token must not be an argument, because other users of this machine can read it: use ' +
            '--token-file FILE, or --token-file - for standard input',
        )
      }
      const { joinAndStart, joinOnly } = await import('@mycelium/setup')
      const init = { ...options, paths: pathsOf(options) }
      if (join.args.length === 0)
        return await joinOnly(init, () => joinNetwork(options, context), context)
      const redeem = async (): Promise<number> =>
        show(await joinByCode(code, options, context), context)
      return await joinAndStart(init, redeem, context)
    }),
  )
}

const addRevoke: AddCommand = (program, act) => {
  const command = addNodeOptions(
    program
      .command('revoke')
      .description('Remove a node from the network')
      .argument('<node>', 'node name or ID, as shown by mycelium nodes')
      .addOption(
        new Option(
          '--reason <reason>',
          'reason for the removal; compromised also rotates the isolation key',
        )
          .choices(['left', 'removed', 'compromised'])
          .default('removed'),
      ),
  )
  command.action(
    act(async (options: RevokeOptions, context) => {
      const { signal } = context
      const init = { paths: pathsOf(options), signal }
      const { members } = await runCommand('nodes', {}, init)
      const node = resolveNodeName(command.args[0] ?? '', namesOfNodes(members))
      const input = { node, reason: options.reason }
      const losses = await runCommand('revoke', input, init)
      // An unknown node is not an error: this node may never have met it.
      const wasKnown = members.some((member) => member.node === node)
      context.result('mycelium.revoke/1', { ...input, wasKnown, ...losses }, () => [
        wasKnown
          ? `${node} is no longer a member`
          : `${node} is revoked, but this node did not know that member: check the id`,
        ...renderLosses(losses, context),
        ...renderSecrets(losses.secrets ?? []).map((line) => context.typed(line)),
      ])
      return EXIT_OK
    }),
  )
}

const addIdentity: AddCommand = (program, act) => {
  const identity = printVerbatim(program.command('identity')).description(
    "Show, rotate, back up and restore this node's identity",
  )
  addNodeOptions(identity.command('show').description("Show this node's identity")).action(
    act(async (options: NodeOptions, context) => {
      const { signal } = context
      return show(
        await runCommand('identity.show', {}, { paths: pathsOf(options), signal }),
        context,
      )
    }),
  )
  addNodeOptions(
    identity
      .command('rotate')
      .description("Rotate this node's certificate or key, or a network key")
      .addOption(
        new Option('--what <key>', 'certificate or key to rotate')
          .choices(['certificate', 'node-key', 'network-key', 'isolation-key'])
          .default('certificate'),
      )
      .option('--force', FORCE),
  ).action(
    act(async ({ what, force, ...options }: RotateOptions, context) => {
      const { signal } = context
      const paths = pathsOf(options)
      return show(await runCommand('identity.rotate', { what, force }, { paths, signal }), context)
    }),
  )
  addBackup(identity, act)
}

const addBackup: AddCommand = (identity, act) => {
  const backup = addNodeOptions(
    identity
      .command('backup')
      .description("Write this node's identity to a passphrase-encrypted file")
      .option(
        '--passphrase-file <file>',
        'read the passphrase from this file; - for standard input',
      )
      .argument('<file>', 'file to write; must not exist'),
  )
  backup.action(
    act(async (options: BackupOptions, context) => {
      const [file = ''] = backup.args
      const { signal } = context
      const paths = pathsOf(options)
      const write = (passphrase: string): Promise<void> =>
        writeNewFile(file, async () => {
          const result = await runCommand('identity.backup', { passphrase }, { paths, signal })
          return Buffer.from(result.backup, 'base64')
        })
      await withPassphrase(passphraseOf(options), write, context)
      context.result('mycelium.identity.backup/1', { file }, () => [`${file} is written`])
      return EXIT_OK
    }),
  )
  const restore = addPlaceOptions(
    identity
      .command('restore')
      .description("Restore this node's identity from a backup")
      .option(
        '--passphrase-file <file>',
        'read the passphrase from this file; - for standard input',
      )
      .argument('<file>', 'file written by mycelium identity backup'),
  )
  restore.action(
    act(async (options: BackupOptions, context) => {
      const [file = ''] = restore.args
      const { signal } = context
      const packed = await readFile(file, 'base64').catch((cause: unknown) => {
        throw new UsageError(`the backup cannot be read: ${(cause as Error).message}`, { cause })
      })
      const paths = pathsOf(options)
      const unpack = (passphrase: string): Promise<Identity> =>
        runCommand('identity.restore', { passphrase, backup: packed }, { paths, signal })
      return show(await withPassphrase(passphraseOf(options), unpack, context), context)
    }),
  )
}

function passphraseOf({ passphraseFile: file }: BackupOptions): SecretInit {
  return {
    what: 'passphrase',
    flag: '--passphrase-file',
    file,
    variable: 'MYCELIUM_PASSPHRASE_FILE',
  }
}

async function init(options: InitOptions, context: CommandContext): Promise<number> {
  const { name, type: nodeType, authorityThreshold } = options
  const { signal } = context
  if (authorityThreshold > 1) {
    throw new UsageError(
      `--authority-threshold ${authorityThreshold} needs that many founders, but init has one: ` +
        'no other node could ever join',
    )
  }
  await warnOfIgnored(options, context)
  const input = { name, nodeType, authorityThreshold }
  return show(await runCommand('init', input, { paths: pathsOf(options), signal }), context)
}

async function joinByCode(
  code: string,
  options: JoinOptions,
  context: CommandContext,
): Promise<Identity> {
  if (options.tokenFile !== undefined) throw new UsageError('give a code or --token-file, not both')
  await warnOfIgnored(options, context)
  const init = { paths: pathsOf(options), signal: context.signal }
  const { tokenForCode } = await import('../redeem-code.ts')
  return await runCommand('join', { token: await tokenForCode(code, options.at, init) }, init)
}

async function joinNetwork(options: JoinOptions, context: CommandContext): Promise<number> {
  if (options.at !== undefined) throw new UsageError('--at is for a join code, and none is given')
  if (options.systemd === true) {
    throw new UsageError('--systemd is for a join code: after a token, run mycelium up --systemd')
  }
  const { signal } = context
  await warnOfIgnored(options, context)
  const isGiven = (options.tokenFile ?? process.env['MYCELIUM_TOKEN_FILE']) !== undefined
  if (!isGiven && process.stdin.isTTY && context.isForPeople) {
    context.note('Paste a long token. With a short code, press Ctrl-C and run: mycelium join CODE')
  }
  const token = await readToken(
    {
      what: 'token',
      flag: '--token-file',
      file: options.tokenFile,
      variable: 'MYCELIUM_TOKEN_FILE',
    },
    context,
  )
  const paths = pathsOf(options)
  return show(await runCommand('join', { token: token.reveal() }, { paths, signal }), context)
}

async function leave(options: ForceOptions, context: CommandContext): Promise<number> {
  const { signal } = context
  const paths = pathsOf(options)
  const losses = await runCommand('leave', { force: options.force }, { paths, signal })
  context.result('mycelium.leave/1', losses, () => [
    'this node is no longer a member',
    ...renderLosses(losses, context),
  ])
  return EXIT_OK
}

function renderLosses(
  { lost = [], isLossUnknown }: ResultOf<NodeCommands['revoke']>,
  context: CommandContext,
): readonly string[] {
  const lines = lost.map((what) => `It may have been the only node with ${what}.`)
  if (isLossUnknown) lines.push('Could not determine whether data was lost with that node.')
  if (lines.length === 0) return []
  return [...lines, context.typed('To see what is left, run mycelium status on a member.')]
}

function renderSecrets(secrets: readonly KnownSecret[]): readonly string[] {
  if (secrets.length === 0) return []
  return [
    'That machine knows secrets that are still in use:',
    ...summarizeSecrets(secrets).flatMap(({ what, fix }) => [`  ${what}`, `    -> ${fix}`]),
    'If nobody can have read its disk, keep them: mycelium secrets accept --all',
  ]
}

type Identity = ResultOf<NodeCommands['identity.rotate']>

function show(identity: Identity, context: CommandContext): number {
  context.result('mycelium.identity/1', identity, () =>
    renderIdentity(identity).map((line) => context.typed(line)),
  )
  return EXIT_OK
}

function renderIdentity(identity: Identity): readonly string[] {
  const { node, network, networkName, nodeType, roles = [], certificateUntil } = identity
  if (network === undefined)
    return [`node     ${node}`, 'network  none; run mycelium init or mycelium join']
  const until =
    certificateUntil === undefined ? '' : new Date(certificateUntil * 1_000).toISOString()
  return [
    `node     ${node}${identity.isAuthority ? ', an authority' : ''}`,
    ...(identity.name === undefined ? [] : [`name     ${identity.name}`]),
    `network  ${networkName ?? ''} (${network})`,
    `type     ${nodeTypeLabel(nodeType)}${roles.length > 0 ? `, ${roles.join(', ')}` : ''}`,
    `expires  ${until} (the certificate is renewed automatically)`,
    ...(identity.nextNode === undefined
      ? []
      : [`next     ${identity.nextNode}, the node's id after its next restart`]),
  ]
}
