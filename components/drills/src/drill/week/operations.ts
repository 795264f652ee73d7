/** What the owner does in each step of `drill week`, and where the power fails in it. */
import { embed } from '@mycelium/interface/embed'
import { messageOf } from '@mycelium/interface/errors'
import type { AnnouncedLoss } from '../../core/row-ledger.ts'
import type { CommandResult } from '../../node-client.ts'
import type { DrillNode } from '../drill-node.ts'
import { PROTECTED_MS_MAX } from '../failover-options.ts'
import { DrillFailedError } from '../until.ts'
import type { Operation } from './options.ts'
import { DATA_FOLDER, PROJECT } from './project.ts'
import type { Step } from './step.ts'

/** Returns the loss of data that the network has announced, if any. */
type Run = (step: Step) => Promise<AnnouncedLoss | void>

const FILLER = `${DATA_FOLDER}/filler`
/** The rows of a few seconds, so that a return to an earlier state has something to drop. */
const ROWS_AFTER_SAVING = 20

/** Each ends when the owner has followed the verdict's advice, and all is well again. */
export const RUNS: Readonly<Record<Operation, Run>> = {
  deploy: (step) => deploy(step, false),
  'bad-deploy': (step) => deploy(step, true),
  rollback,
  backup,
  drain,
  'full-disk': fillDisk,
  addresses: replaceRouter,
  replace: replaceMachine,
  recover,
}

async function deploy(step: Step, isBroken: boolean): Promise<void> {
  const { week } = step
  await step.interruptCommand(await week.nextEdition({ isBroken }), /web-1 +Recreate/, 3_000)
  await week.owner.settle()
}

async function rollback(step: Step): Promise<AnnouncedLoss | void> {
  const { week, terminal, random } = step
  const startedAt = Date.now()
  await step.type(await week.nextEdition())
  await writeMoreRows(step)
  if (random.below(3) === 0) {
    await step.interruptCommand(['rollback', PROJECT, '--keep-data', '--yes'], /Recreate/, 3_000)
    return await week.owner.settle()
  }
  const plan = await terminal.type(['rollback', PROJECT, '--plan', '-o', 'json'])
  const since = (JSON.parse(plan) as { readonly to: { readonly time: number } }).to.time
  await step.interruptCommand(['rollback', PROJECT, '--yes'], /to shut down/, 20_000)
  await week.owner.settle()
  // The terminal may have died, so only the history can tell the owner that it has happened.
  const { events } = await terminal.command('events.list', { since: startedAt, subject: PROJECT })
  const told = events.findLast(({ message }) => /rolled back.* with its data/.test(message))
  return told && { since, until: Date.now() }
}

async function backup(step: Step): Promise<void> {
  const isTest = step.random.below(2) === 0
  if (isTest) await step.interruptCommand(['backup', 'test'], /booting/, 20_000)
  else await step.interruptCommand(['backup', 'run'], /saving photos/, 2_000)
  await step.week.owner.settle()
  const { projects } = await step.terminal.command('project.list', {})
  const left = projects.find(({ name }) => name !== PROJECT)
  if (left) throw new DrillFailedError(`the test has left its copy ${left.name}`)
}

async function drain(step: Step): Promise<void> {
  await step.interruptCommand(
    ['drain', step.active.name, '--accept', 'standby'],
    /waiting for/,
    500,
  )
  await step.week.owner.settle()
}

async function fillDisk(step: Step): Promise<void> {
  const { observer, owner } = step.week
  const inDatabase = (...words: string[]): Promise<string> =>
    step.type(['exec', '-T', PROJECT, 'db', ...words])
  await inDatabase('sh', '-c', embed('./fill-disk.sh', import.meta.url), FILLER)
  const hasBegun = (): boolean => observer.failures.has('PostgreSQL')
  // The disk stays full until the owner acts, although a row may still fit into an old page.
  await step.interrupt({ hasBegun, hasEnded: () => false, withinMs: 30_000 })
  // The owner learns of it by an alert. The other outages may end before theirs is due.
  const isTold = (): string | undefined => (observer.judge.hasOpenAlert ? undefined : 'it has none')
  await observer.wait(isTold, 'rule 2: the alert of the outage', PROTECTED_MS_MAX)
  await owner.settle()
  await inDatabase('sh', '-c', 'rm "$0".*', FILLER)
}

async function replaceRouter(step: Step): Promise<void> {
  const { router, observer, owner, note } = step.week
  await router.replace()
  note('  a new router hands out other addresses')
  const hasBegun = async (): Promise<boolean> => {
    const { vms, shared } = await step.terminal.command('house.list', {})
    return [vms[0]?.address, shared?.address].some((one) => !observer.addresses.includes(one ?? ''))
  }
  // The change lasts until the client has the new addresses.
  await step.interrupt({ hasBegun, hasEnded: () => false, withinMs: 10_000 })
  await owner.settle()
}

async function replaceMachine(step: Step): Promise<void> {
  const { lan, owner, note } = step.week
  const [survivor, lost] = [step.terminal, lan.otherThan(step.terminal)]
  await destroy(step, [lost])
  note(`  ${lost.name} dies for good`)
  await owner.noticeDeath(lost)
  await step.type(['revoke', lost.name])
  await joinAgain(step, lost, survivor)
  const vmOf = async (): Promise<CommandResult<'vm.show'>['vm']> =>
    (await survivor.command('vm.show', { name: PROJECT })).vm
  const isCopying = (): Promise<boolean> =>
    vmOf().then((vm) => vm.isProtected === true || vm.message.includes('copying'))
  const { victims, active } = step
  // The new machine first gets its vote and its keys, and then the guest's disk and memory.
  const isInCopy = step.random.below(2) === 0
  await step.interrupt(
    {
      hasBegun: async () => !isInCopy || (await isCopying()),
      hasEnded: async () => (await vmOf()).isProtected === true,
      withinMs: isInCopy ? 1_000 : 5_000,
    },
    victims.length > 1 ? victims : [victims[0] === active ? survivor : lost],
  )
  await owner.settle()
}

async function recover(step: Step): Promise<AnnouncedLoss> {
  const { lan, observer, owner, backups, note } = step.week
  const [first, second] = [step.terminal, lan.otherThan(step.terminal)]
  await step.type(['backup', 'run'])
  await writeMoreRows(step)
  await destroy(step, lan.nodes)
  const until = Date.now()
  note('  both machines are lost')
  await first.setConnected(true)
  const line = ['recover', backups.folder, '--passphrase-file', '-', '-o', 'json']
  const { dropsSince } = JSON.parse(await step.type(line, first, backups.passphrase)) as {
    readonly dropsSince: Readonly<Record<string, number>>
  }
  first.up()
  await lan.formation.waitReady([first])
  first.id = (await first.command('status', {})).node
  const hasBegun = async (): Promise<boolean> => (await first.command('vm.list', {})).vms.length > 0
  const hasEnded = (): boolean => observer.failures.size === 0
  await step.interrupt({ hasBegun, hasEnded, withinMs: 60_000 }, [first])
  const isComplete = async (): Promise<string | undefined> => {
    const { problems } = await first.command('backup.show', {})
    return problems.some(({ name }) => name === 'backup-paused') ? undefined : 'it is not complete'
  }
  await observer.wait(() => isComplete().catch(String), 'the recovery', PROTECTED_MS_MAX)
  // The machine has the name of the one that made the last backup.
  await step.type(['node', 'set', first.id, '--name', first.name], first)
  await joinAgain(step, second, first)
  await owner.settle()
  return { since: dropsSince[PROJECT] ?? until, until }
}

async function writeMoreRows({ week: { observer } }: Step): Promise<void> {
  const wanted = observer.ledger.acknowledged + ROWS_AFTER_SAVING
  const check = (): string | undefined =>
    observer.ledger.acknowledged < wanted ? 'the client fails' : undefined
  await observer.wait(check, 'writing more rows')
}

/** Cuts the power of machines, and puts empty ones in their place. */
async function destroy(step: Step, nodes: readonly DrillNode[]): Promise<void> {
  await step.pullPlugs(nodes)
  await Promise.all(nodes.map((node) => node.loseEverything()))
}

/** Joins the empty machine under the name of the one that it replaces. */
async function joinAgain(step: Step, node: DrillNode, member: DrillNode): Promise<void> {
  await node.setConnected(true)
  const { token } = await member.command('token.create', {})
  // A link that has just come up may not carry the first attempt.
  const join = (): Promise<string | undefined> => node.join(token).then(() => undefined, messageOf)
  await step.week.observer.wait(join, `the join of ${node.name}`)
  node.up()
  await step.week.lan.formation.waitReady([node])
  await step.type(['node', 'set', node.id, '--name', node.name], member)
}
