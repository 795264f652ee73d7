/** The command-line definitions. A command's action is imported only when it runs. */
import {
  type Act,
  type AddCommand,
  addDefaultCommand,
  addNodeOptions,
  type CommandContext,
  integer,
  plainCommands,
  printVerbatim,
  yesOption,
} from '@mycelium/component/cli'
import type * as actions from './cli-actions.ts'
import { CONSENSUS_COMMANDS } from './commands.ts'
import { MEMBERSHIP, POLICY_NAMES, ROTATED, shortOf, UPGRADES } from './terms.ts'

type Command = Parameters<AddCommand>[0]
type Run = (options: never, context: CommandContext, command: Command) => Promise<number>

const SHOW = 'show it to others: mycelium evidence export ID FILE'
const EXCLUDE = 'exclude a node: mycelium propose exclude NODE'

/** Adds `propose`, `approve`, `reject`, `decisions`, `trust` and `evidence`. */
export const addConsensus: AddCommand = (program, act) => {
  const onNode = (name: keyof typeof actions, command: Command): void =>
    bind(act, name, addNodeOptions(command))
  addProposals(program, (command) => onNode('propose', command))
  for (const [name, verb] of [
    ['approve', 'Approve'],
    ['reject', 'Reject'],
  ] as const) {
    const command = program.command(name).description(`${verb} a proposal on behalf of this node`)
    onNode('vote', command.argument('<id>', 'proposal ID, as shown by mycelium decisions'))
  }
  const decisions = program
    .command('decisions')
    .description('Show proposals and decisions, or recover the quorum')
  onNode(
    'listDecisions',
    addDefaultCommand(decisions, 'list')
      .description('List active policies, open proposals and recent decisions')
      .option('--last <count>', 'number of decisions to show', integer(1, 1_000), 20),
  )
  onNode(
    'refound',
    decisions
      .command('refound')
      .description('Start a new log after permanent quorum loss; run on every remaining node')
      .option('--without <nodes...>', 'names or IDs of the lost full nodes')
      .addOption(yesOption('confirm that they are permanently lost, not just unreachable')),
  )
  onNode(
    'showTrust',
    program
      .command('trust')
      .description("Show a node's trust history, with certificates")
      .argument('<node>', 'node name or ID, as shown by mycelium nodes'),
  )
  addEvidence(program, act)
}

function addEvidence(program: Command, act: Act): void {
  const evidence = program
    .command('evidence')
    .description('List, export and check evidence of Byzantine faults')
  const add = plainCommands(evidence, act, CONSENSUS_COMMANDS)
  add('evidence.list', {
    isDefault: true,
    table: {
      head: ['ID', 'HEIGHT', 'TYPE', 'AGAINST'],
      rows: (result) =>
        result.evidence.map((one) => [
          shortOf(one.id),
          `${one.height}`,
          one.type,
          one.against.join(', '),
        ]),
      none: 'there is no evidence against any node',
    },
    lines: (result, typed) => (result.evidence.length > 0 ? ['', typed(SHOW), typed(EXCLUDE)] : []),
  })
  bind(
    act,
    'exportEvidence',
    addNodeOptions(printVerbatim(evidence.command('export')))
      .description('Export evidence as text that anyone can verify')
      .argument('<id>', 'evidence ID, as shown by mycelium evidence list')
      .argument('[file]', 'new file to write; omit it or give - for standard output'),
  )
  bind(
    act,
    'checkEvidence',
    evidence
      .command('check')
      .description('Verify an evidence file offline and show what it proves')
      .argument('<file>', 'evidence file; - for standard input')
      .option(
        '--log <id>',
        'require the evidence to come from this log, as shown by mycelium decisions',
      ),
  )
}

function addProposals(program: Command, add: (command: Command) => void): void {
  const propose = program
    .command('propose')
    .description('Propose a change for the full nodes to vote on')
  const about = (name: string, description: string): Command =>
    propose.command(name).description(description).argument('<node>', 'node name or ID')
  add(
    propose
      .command('policy')
      .description('Propose a network-wide policy')
      .argument('<name>', `policy name: ${POLICY_NAMES.join(', ')}`)
      .argument(
        '<value>',
        `minimum allowed value; for ${MEMBERSHIP} and ${UPGRADES}: authority or quorum`,
      ),
  )
  add(
    about('admit', 'Propose admitting a node, when membership is by quorum').option(
      '--light',
      'admit it as a light node, not a full node',
    ),
  )
  add(about('exclude', 'Propose removing a node from the network'))
  add(about('pardon', 'Propose lifting the ban on a node that was found faulty'))
  add(
    propose
      .command('upgrade')
      .description('Propose approving a signed release')
      .argument('<id>', 'ID of the release, in 64 hexadecimal digits'),
  )
  add(
    propose
      .command('component')
      .description('Propose approving a signed component')
      .argument('<name>', 'component name')
      .argument('<id>', 'ID of its file, in 64 hexadecimal digits'),
  )
  add(
    propose
      .command('rotate')
      .description('Propose rotating a network key')
      .argument('<key>', `key to rotate: ${ROTATED.join(' or ')}`),
  )
}

function bind(act: Act, name: keyof typeof actions, command: Command): void {
  command.action(
    act(async (options: never, context) => {
      const run: Run = (await import('./cli-actions.ts'))[name]
      return await run(options, context, command)
    }),
  )
}
