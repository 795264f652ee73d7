/** What people type. What the commands do is imported when one is called. */
import {
  type Act,
  type AddCommand,
  addDefaultCommand,
  addNodeOptions,
  type CommandContext,
  integer,
} from '@mycelium/component/cli'
import type * as actions from './cli-actions.ts'
import { MEMBERSHIP, POLICIES, ROTATED } from './terms.ts'

type Command = Parameters<AddCommand>[0]
type Run = (options: never, context: CommandContext, command: Command) => Promise<number>

/** Adds `propose`, `approve`, `reject`, `decisions`, `trust` and `evidence`. */
export const addConsensus: AddCommand = (program, act) => {
  const onNode = (name: keyof typeof actions, command: Command): void =>
    bind(act, name, addNodeOptions(command))
  addProposals(program, (command) => onNode('propose', command))
  for (const [name, word] of [
    ['approve', 'yes'],
    ['reject', 'no'],
  ] as const) {
    const command = program.command(name).description(`Says ${word} to a proposal, for this node.`)
    onNode('vote', command.argument('<id>', 'as mycelium decisions shows it'))
  }
  const decisions = program.command('decisions').description('What the full nodes decide together.')
  onNode(
    'listDecisions',
    addDefaultCommand(decisions, 'list')
      .description('Lists the policies in force, open proposals and the newest decisions.')
      .option('--last <count>', 'how many decisions', integer(1, 1_000), 20),
  )
  onNode(
    'refound',
    decisions
      .command('refound')
      .description('Begins a new log where a quorum is lost for good. Run it on each that is left.')
      .option('--without <nodes...>', 'the full nodes that are lost')
      .option('--yes', 'they are lost for good, and not only cut off'),
  )
  onNode(
    'showTrust',
    program
      .command('trust')
      .description('Explains the trust in a node: every change, with its certificate.')
      .argument('<node>', 'its id, as mycelium nodes shows it'),
  )
  const evidence = program.command('evidence').description('Proofs that a node has lied.')
  onNode(
    'listEvidence',
    addDefaultCommand(evidence, 'list').description('Lists the evidence that the log holds.'),
  )
  onNode(
    'exportEvidence',
    evidence
      .command('export')
      .description('Gives a piece of evidence as a text that anybody can check.')
      .argument('<id>', 'as mycelium evidence list shows it')
      .argument('[file]', 'a new file; none or -: standard output'),
  )
  bind(
    act,
    'checkEvidence',
    evidence
      .command('check')
      .description('Says what a file of evidence proves. It needs no node and no network.')
      .argument('<file>', '- is standard input')
      .option('--log <id>', 'fail unless it is of this log, as mycelium decisions shows it'),
  )
}

function addProposals(program: Command, add: (command: Command) => void): void {
  const propose = program.command('propose').description('Puts a change to the full nodes.')
  const about = (name: string, description: string): Command =>
    propose.command(name).description(description).argument('<node>', 'its id')
  add(
    propose
      .command('policy')
      .description('Proposes a rule for the whole network.')
      .argument('<name>', [MEMBERSHIP, ...POLICIES.keys()].join(', '))
      .argument('<value>', `the least number that is allowed; ${MEMBERSHIP}: authority or quorum`),
  )
  add(
    about('admit', 'Proposes that a node may join, where membership is by quorum.').option(
      '--light',
      'not as a full node',
    ),
  )
  add(about('exclude', 'Proposes to end the membership of a node.'))
  add(about('pardon', 'Proposes that a barred node gets work again.'))
  add(
    propose
      .command('rotate')
      .description('Proposes a new key for the network.')
      .argument('<key>', ROTATED.join(' or ')),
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
