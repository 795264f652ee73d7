/** The command-line definitions. A command's action is imported only when it runs. */
import {
  type Act,
  type AddCommand,
  addDefaultCommand,
  addNodeOptions,
  integer,
  lazyActions,
  plainCommands,
  printVerbatim,
  yesOption,
} from '@mycelium/component/cli'
import { CONSENSUS_COMMANDS } from './commands.ts'
import { MEMBERSHIP, POLICY_NAMES, ROTATED, shortOf, UPGRADES } from './terms.ts'

type Command = Parameters<AddCommand>[0]

const SHOW = 'show it to others: mycelium evidence export ID FILE'
const EXCLUDE = 'exclude a node: mycelium propose exclude NODE'

const load = () => import('./cli-actions.ts')

/** Adds `propose`, `approve`, `reject`, `decisions`, `trust` and `evidence`. */
export const addConsensus: AddCommand = (program, act) => {
  const run = lazyActions(act, load)
  addProposals(program, (command) => addNodeOptions(command).action(run('propose')))
  for (const [name, verb] of [
    ['approve', 'Approve'],
    ['reject', 'Reject'],
  ] as const) {
    const command = program.command(name).description(`${verb} a proposal on behalf of this node`)
    command.argument('<id>', 'proposal ID, as shown by mycelium decisions')
    addNodeOptions(command).action(run('vote'))
  }
  const decisions = program
    .command('decisions')
    .description('Show proposals and decisions, or recover the quorum')
  const list = addDefaultCommand(decisions, 'list')
    .description('List active policies, open proposals and recent decisions')
    .option('--last <count>', 'number of decisions to show', integer(1, 1_000), 20)
  addNodeOptions(list).action(run('listDecisions'))
  const refound = decisions
    .command('refound')
    .description('Start a new log after permanent quorum loss; run on every remaining node')
    .option('--without <nodes...>', 'names or IDs of the lost full nodes')
    .addOption(yesOption('confirm that they are permanently lost, not just unreachable'))
  addNodeOptions(refound).action(run('refound'))
  const add = plainCommands(program, act, CONSENSUS_COMMANDS)
  add('trust', {
    description: "Show a node's trust history, with certificates",
    arguments: { node: ['<node>', 'node name or ID, as shown by mycelium nodes'] },
    loadInput: async () => (await load()).checkNode,
    loadLines: async () => (await load()).trustLines,
  })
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
  const run = lazyActions(act, load)
  addNodeOptions(printVerbatim(evidence.command('export')))
    .description('Export evidence as text that anyone can verify')
    .argument('<id>', 'evidence ID, as shown by mycelium evidence list')
    .argument('[file]', 'new file to write; omit it or give - for standard output')
    .action(run('exportEvidence'))
  evidence
    .command('check')
    .description('Verify an evidence file offline and show what it proves')
    .argument('<file>', 'evidence file; - for standard input')
    .option(
      '--log <id>',
      'require the evidence to come from this log, as shown by mycelium decisions',
    )
    .action(run('checkEvidence'))
}

function addProposals(program: Command, bind: (command: Command) => void): void {
  const propose = program
    .command('propose')
    .description('Propose a change for the full nodes to vote on')
  const add = (name: string, description: string): Command =>
    propose.command(name).description(description)
  const node = ['<node>', 'node name or ID'] as const
  add('policy', 'Propose a network-wide policy')
    .argument('<name>', `policy name: ${POLICY_NAMES.join(', ')}`)
    .argument(
      '<value>',
      `minimum allowed value; for ${MEMBERSHIP} and ${UPGRADES}: authority or quorum`,
    )
  add('admit', 'Propose admitting a node, when membership is by quorum')
    .argument(...node)
    .option('--light', 'admit it as a light node, not a full node')
  add('exclude', 'Propose removing a node from the network').argument(...node)
  add('pardon', 'Propose lifting the ban on a node that was found faulty').argument(...node)
  add('upgrade', 'Propose approving a signed release').argument(
    '<id>',
    'ID of the release, in 64 hexadecimal digits',
  )
  add('component', 'Propose approving a signed component')
    .argument('<name>', 'component name')
    .argument('<id>', 'ID of its file, in 64 hexadecimal digits')
  add('rotate', 'Propose rotating a network key').argument(
    '<key>',
    `key to rotate: ${ROTATED.join(' or ')}`,
  )
  for (const command of propose.commands) bind(command)
}
