/**
 * A client that writes rows on one connection and reads on another, and prints each answer as a
 * line of JSON. Reads need no disk, so a guest that is cut off answers them for as long as it runs.
 *
 * Arguments: the database's address, and a name that no other client has.
 */
import { setTimeout as delay } from 'node:timers/promises'
import { Postgres } from '../../../components/drills/src/drill/postgres.ts'

export interface Answer {
  /** Names the boot of the guest that has answered. */
  readonly guest: string
  /** When the answer arrived, in ms of CLOCK_MONOTONIC, which all test machines share. */
  readonly at: number
  /** The row whose commit it acknowledges. */
  readonly written?: string
  /** All rows, which the first answer to each writer's connection lists. */
  readonly rows?: readonly string[]
}

const [host = '', name = ''] = process.argv.slice(2)
const CONNECT_MS_MAX = 300
/** After this silence the client opens another connection, and still listens to the former. */
const SILENCE_MS = 2_000
const PAUSE_MS = { write: 20, read: 50, connect: 100 } as const
/** Each boot has another start time. */
const GUEST = 'pg_postmaster_start_time()'
let lastRow = 0

function tell(guest: string | undefined, more: Pick<Answer, 'written' | 'rows'> = {}): void {
  const at = Number(process.hrtime.bigint() / 1_000n) / 1_000
  console.log(JSON.stringify({ guest, at, ...more }))
}

async function read(postgres: Postgres): Promise<void> {
  tell((await postgres.query(`select ${GUEST}`))[0])
  await delay(PAUSE_MS.read)
}

async function write(postgres: Postgres, isFirst: boolean): Promise<void> {
  if (isFirst) {
    await postgres.query('create table if not exists rows (name text primary key)')
    const [guest] = await postgres.query(`select ${GUEST}`)
    tell(guest, { rows: await postgres.query('select name from rows') })
  }
  const written = `${name}-${++lastRow}`
  const [guest] = await postgres.query(`insert into rows values ('${written}') returning ${GUEST}`)
  tell(guest, { written })
  await delay(PAUSE_MS.write)
}

/** Resolves when the connection has failed or is silent. */
async function converse(ask: typeof write): Promise<void> {
  const { signal } = new AbortController()
  const postgres = await Postgres.connect({ host, port: 5_432 }, signal, CONNECT_MS_MAX)
  for (let isFirst = true; ; isFirst = false) {
    const asking = ask(postgres, isFirst).then(
      () => 'answered',
      () => 'failed',
    )
    if (
      (await Promise.race([asking, delay(isFirst ? 10 * SILENCE_MS : SILENCE_MS)])) !== 'answered'
    )
      return void asking.then(() => postgres.close())
  }
}

async function keepAsking(ask: typeof write): Promise<never> {
  for (;;) {
    await converse(ask).catch(() => {}) // The guest is not there, or is starting its database.
    await delay(PAUSE_MS.connect)
  }
}

await Promise.all([keepAsking(read), keepAsking(write)])
