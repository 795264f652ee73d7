/**
 * Runs the distribution's unmodified pgbench against PostgreSQL in a protected guest. Four clients
 * keep their connections while the host is killed three times, and their longest transaction is
 * compared with a run without failures. The run fails if a connection breaks, a transaction fails
 * or is lost or duplicated, the balances do not add up, or `pg_amcheck` finds a damaged page.
 */
import { readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { makeNetworkKit, type NetworkHost, whyNoDatabase } from '../test/network/network-kit.ts'
import { PostgresTools, type RunningTool } from './kit/postgres-tools.ts'

const INTERVAL_MS = 50
const KILLS = 3
const CLIENTS = 4
/** The seconds of work before and after each kill, and of the run without failures. */
const WORK_SECONDS = 5
const CALM_SECONDS = 20
/** This limit is never reached: a signal ends pgbench cleanly before. */
const SECONDS_MAX = 3_600
/** Matches the progress line of a second in which something was committed. */
const WORKED = /^progress: .* s, (?!0\.0 tps)/

/**
 * Returns the number of transactions.
 * @throws {Error} if the report is unexpected or a transaction failed
 */
function transactionsIn(report: string): number {
  const figure = (pattern: RegExp): number => Number(pattern.exec(report)?.[1])
  const transactions = figure(/^number of transactions actually processed: (\d+)/m)
  if (transactions > 0 && figure(/^number of failed transactions: (\d+)/m) === 0) {
    return transactions
  }
  throw new Error(`pgbench reports: ${report}`)
}

/**
 * Returns the longest transaction in milliseconds. Log lines are `client number microseconds ...`.
 */
function longestIn(folder: string, name: string): number {
  const logs = readdirSync(folder).filter((file) => file.startsWith(`${name}.`))
  const lines = logs.flatMap((file) => readFileSync(join(folder, file), 'utf8').split('\n'))
  return lines.reduce((most, line) => Math.max(most, Number(line.split(' ')[2] ?? 0) / 1e3), 0)
}

/** Returns a script that fails unless all sums are equal and each transaction was written once. */
function checkOf(transactions: number): string {
  const sums = ['accounts.abalance', 'branches.bbalance', 'tellers.tbalance', 'history.delta']
    .map((column) => column.split('.'))
    .map(([table, column]) => `select sum(${column}) from pgbench_${table}`)
  const isOne = `(select count(*) from (${sums.join(' union ')}) as sums) = 1`
  const isWhole = `(select count(*) from pgbench_history) = ${transactions}`
  return `select 1 / (${isOne} and ${isWhole})::int;\n`
}

export async function bench(): Promise<readonly object[]> {
  const why = whyNoDatabase()
  if (why !== '') throw new Error(`no database here: ${why}`)
  await using kit = await makeNetworkKit(INTERVAL_MS, 'postgres')
  using tools = new PostgresTools(kit)
  let active = kit.startHost('one', 'active')
  await active.serves()
  const protect = async (): Promise<NetworkHost> => {
    const standby = kit.startHost(active.id === 'one' ? 'other' : 'one', 'standby')
    await standby.first('ready')
    await active.protectedBy(standby)
    return standby
  }
  const start = (name: string, seconds: number): RunningTool => {
    const load = ['--no-vacuum', `--client=${CLIENTS}`, `--time=${seconds}`]
    const log = ['--log', `--log-prefix=${join(tools.folder, name)}`]
    return tools.start('pgbench', [...load, ...log, '--progress=1', '--failures-detailed'])
  }
  const work = async (load: RunningTool): Promise<void> => {
    for (let second = 0; second < WORK_SECONDS; second++) await load.nextLine(WORKED)
  }
  await tools.run('pgbench', ['--initialize', '--quiet'])
  let standby = await protect()
  const load = start('shaken', SECONDS_MAX)
  for (let kill = 0; kill < KILLS; kill++) {
    await work(load)
    await active.kill()
    active = standby
    await work(load)
    standby = await protect()
  }
  load.kill('SIGALRM')
  const shaken = transactionsIn(await load.ended)
  // The baseline runs last, because the database starts with cold caches.
  const calm = transactionsIn(await start('calm', CALM_SECONDS).ended)
  const check = join(tools.folder, 'check.sql')
  writeFileSync(check, checkOf(shaken + calm))
  await tools.run('pgbench', ['--no-vacuum', '--transactions=1', `--file=${check}`])
  await tools.run('pg_amcheck', ['--heapallindexed', '--install-missing', 'postgres'])
  return [
    {
      name: `longest of ${shaken} transactions of pgbench while the host dies ${KILLS} times`,
      unit: 'ms',
      samples: 1,
      ours: longestIn(tools.folder, 'shaken'),
      oursSpread: 0,
      peerName: `longest of ${calm} while nobody dies`,
      peer: longestIn(tools.folder, 'calm'),
    },
  ]
}
