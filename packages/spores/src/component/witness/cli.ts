import { EXIT_OK, type ResultOf, UsageError } from '@mycelium/component'
import {
  type AddCommand,
  addDefaultCommand,
  addNodeOptions,
  type CommandContext,
  type NodeOptions,
  pathsOf,
  readPassword,
  renderTable,
} from '@mycelium/component/cli'
import type { PlaceLogin } from '@mycelium/places'
import { Option } from 'commander'
import { runCommand, type PLACE_COMMANDS, type WitnessView } from './commands.ts'

interface AddOptions extends NodeOptions {
  readonly loginFile?: string
  readonly anonymous?: true
}

/** Adds `mycelium witness`, which was released as `place`. */
export const addWitness: AddCommand = (program, act) => {
  const place = program
    .command('witness')
    .alias('place')
    .description('Manage witnesses, the tie-breakers for two machines')
  addNodeOptions(
    addDefaultCommand(place, 'list').description('List witnesses, the preferred one first'),
  ).action(act(list))
  const adding = place
    .command('add')
    .description('Test and add a witness, or update its credentials')
    .argument('<url>', '/mnt/nas/garden, s3://BUCKET/garden?endpoint=URL or davs://HOST/garden')
    .option(
      '--login-file <file>',
      'read USER:PASSWORD or KEY:SECRET from this file; - for standard input',
    )
    .addOption(new Option('--anonymous', 'connect without credentials').conflicts('loginFile'))
  addNodeOptions(adding).action(
    act((options: AddOptions, context) => add(adding.args[0] ?? '', options, context)),
  )
  const removing = place
    .command('remove')
    .description('Remove a witness, leaving its files in place')
    .argument('<witness>', 'witness ID or URL')
  addNodeOptions(removing).action(
    act((options: NodeOptions, context) => remove(removing.args[0] ?? '', options, context)),
  )
}

/** Describes the consequence if a witness is served by one of the two machines. */
export function describeServer({ servedBy: [one, other] }: WitnessView): readonly string[] {
  if (one === undefined) return []
  return other === undefined
    ? [`served by ${one} itself: it fails with that machine, so only the other may fail`]
    : ['served by the computer that both nodes run on: it fails together with them']
}

async function add(text: string, options: AddOptions, context: CommandContext): Promise<number> {
  const { signal } = context
  const { url, kind } = (await import('./address.ts')).addressOf(text)
  const isAsked = options.loginFile !== undefined || (kind !== 'folder' && !options.anonymous)
  const login = isAsked ? await readLogin(options.loginFile, signal) : undefined
  context.hint('testing that the witness creates files atomically')
  const result = await runCommand(
    'place.add',
    { url, ...login },
    { paths: pathsOf(options), signal },
  )
  context.result('mycelium.place.add/1', result, () => describeAdded(result))
  return EXIT_OK
}

async function readLogin(file: string | undefined, signal: AbortSignal): Promise<PlaceLogin> {
  const init = { what: 'login (USER:PASSWORD)', flag: '--login-file', file }
  const text = (await readPassword(init, { signal })).reveal()
  const [, user, password] = /^(.+?)(?::|\r?\n)(.+)$/.exec(text) ?? []
  if (user !== undefined && password !== undefined) return { user, password }
  throw new UsageError('the credentials must be USER:PASSWORD, or each on its own line')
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
    keepersCount === 2
      ? 'mycelium status shows which machine may fail now'
      : `it votes only while the shared state has 2 replicas; it has ${keepersCount}`,
  ]
}

async function list(options: NodeOptions, { signal, result }: CommandContext): Promise<number> {
  const { places } = await runCommand('place.list', {}, { paths: pathsOf(options), signal })
  result('mycelium.place.list/1', { places }, () =>
    renderTable(
      ['ID', 'URL', 'VOTE', 'CREDENTIALS', 'SERVED BY'],
      places.map(({ id, url, hasVote, hasLogin, servedBy }) => {
        return [id, url, hasVote ? 'yes' : '', hasLogin ? 'sealed' : '', servedBy.join(' ')]
      }),
    ),
  )
  return EXIT_OK
}

async function remove(text: string, options: NodeOptions, context: CommandContext) {
  const init = { paths: pathsOf(options), signal: context.signal }
  const { place } = await runCommand('place.remove', { place: text }, init)
  context.result('mycelium.place.remove/1', { place }, () => [
    `removed ${place.url}; its files stay, and mycelium status shows which machine may fail now`,
  ])
  return EXIT_OK
}
