import { setTimeout } from 'node:timers/promises'
import { clientOf, NODE_COMMANDS, type NodeStatus, type ResultOf } from '@mycelium/component'
import {
  type ActionContext,
  type AddCommand,
  addNodeOptions,
  commandAction,
  type CommandAction,
  plainCommands,
  readLogin,
} from '@mycelium/component/cli'
import { Option } from 'commander'
import { adviceOf } from '../state/advice.ts'
import type { StateStatus } from '../state/commands.ts'
import { runCommand, PLACE_COMMANDS, type WitnessView } from './commands.ts'

/** How long `witness add` waits for the witness to get its vote, which takes a few seconds. */
const VOTE_MS_MAX = 20_000
const POLL_INTERVAL_MS = 250
/** The limits of a pair that pass while a new witness is being set up. */
const TRANSIENT: readonly string[] = ['forming', 'unable', 'catching-up']

interface AddOptions {
  readonly loginFile?: string
  readonly anonymous?: true
}

/** Adds `mycelium witness`, which was released as `place`. */
export const addWitness: AddCommand = (program, act) => {
  const place = program
    .command('witness')
    .alias('place')
    .description('Manage witnesses, the tie-breakers for two machines')
  const addPlain = plainCommands(place, act, PLACE_COMMANDS)
  addPlain('place.list', {
    isDefault: true,
    description: 'List witnesses, the preferred one first',
    table: {
      head: ['ID', 'URL', 'VOTE', 'CREDENTIALS', 'SERVED BY'],
      rows: ({ places }) =>
        places.map(({ id, url, hasVote, hasLogin, servedBy }) => {
          return [id, url, hasVote ? 'yes' : '', hasLogin ? 'sealed' : '', servedBy.join(' ')]
        }),
    },
  })
  const adding = place
    .command('add')
    .description('Test and add a witness, or update its credentials')
    .argument('<url>', '/mnt/nas/garden, s3://BUCKET/garden?endpoint=URL or davs://HOST/garden')
    .option(
      '--login-file <file>',
      'read USER:PASSWORD or KEY:SECRET from this file; - for standard input',
    )
    .addOption(new Option('--anonymous', 'connect without credentials').conflicts('loginFile'))
  addNodeOptions(adding).action(commandAction(act, add))
  addPlain('place.remove', {
    description: 'Remove a witness, leaving its files in place',
    arguments: { place: ['<witness>', 'witness ID or URL'] },
    lines: ({ place: { url } }) => [
      `removed ${url}; its files stay, and mycelium status shows which machine may fail now`,
    ],
  })
}

/** Describes the consequence if a witness is served by one of the two machines. */
export function describeServer({ servedBy: [one, other] }: WitnessView): readonly string[] {
  if (one === undefined) return []
  return other === undefined
    ? [`served by ${one} itself: it fails with that machine, so only the other may fail`]
    : ['served by the computer that both nodes run on: a daemon may fail, but not that computer']
}

const add: CommandAction<AddOptions> = async (options, context, [text = '']) => {
  const { url, kind } = (await import('./address.ts')).addressOf(text)
  const isAsked = options.loginFile !== undefined || (kind !== 'folder' && !options.anonymous)
  const login = isAsked ? await readLogin(options.loginFile, context.signal) : undefined
  context.hint('testing that the witness creates files atomically')
  const result = await runCommand('place.add', { url, ...login }, context)
  const isAwaited = context.isForPeople && result.keepersCount === 2
  // The witness is added, even if the status is not available.
  const unknown = [context.typed('mycelium status shows which machine may fail now')]
  const outlook = isAwaited ? ((await describeOutlook(context).catch(() => {})) ?? unknown) : []
  context.result('mycelium.place.add/1', result, () => [...describeAdded(result), ...outlook])
}

/** Waits until the witness has its vote, and says which machine may fail and what to do next. */
async function describeOutlook(context: ActionContext): Promise<readonly string[] | undefined> {
  const { signal, typed } = context
  const endMs = performance.now() + VOTE_MS_MAX
  for (;;) {
    const status = await clientOf(NODE_COMMANDS)('status', {}, context)
    const { primary } = status as NodeStatus & StateStatus
    const { pair } = primary
    const isForming = pair === undefined || TRANSIENT.includes(pair.limit?.why ?? '')
    if (!isForming || performance.now() >= endMs) {
      const { line, steps = [] } = (pair && adviceOf(primary)) ?? {}
      if (line === undefined) return undefined
      return [line, ...steps.map(([command, what]) => `next: ${typed(command)}  # ${what}`)]
    }
    await setTimeout(POLL_INTERVAL_MS, undefined, { signal })
  }
}

function describeAdded(added: ResultOf<(typeof PLACE_COMMANDS)['place.add']>): readonly string[] {
  const { place, racers, namesCount, keepersCount } = added
  const who = racers.length === 1 ? 'one machine raced against itself' : 'two machines raced'
  const isPlain = place.hasLogin && place.url.startsWith('dav:')
  return [
    `added ${place.url} as ${place.id}`,
    `test passed: ${who} to create ${namesCount} files, and each had one winner`,
    ...describeServer(place),
    ...(isPlain ? ['without TLS the password is sent unencrypted: prefer davs://'] : []),
    'keep it out of backups, snapshots and clean-up rules: rolling it back can lose writes',
    ...(keepersCount === 2
      ? []
      : [`it votes only while the shared state has 2 replicas; it has ${keepersCount}`]),
  ]
}
