import { setTimeout } from 'node:timers/promises'
import { Postgres } from './postgres.ts'

/** The delay between connection attempts. */
const RETRY_MS = 100
/** The connect timeout. The kernel retries only after seconds, which would count as boot time. */
const CONNECT_MS_MAX = 200

export interface RowWriterInit {
  readonly host: string
  readonly port: number
  /** The number of rows that the server acknowledged to earlier clients. */
  readonly acknowledged: number
}

export type RowEvent =
  /** The first event: how many previously acknowledged rows are missing. */
  | { readonly type: 'found'; readonly missing: number }
  /** The server has committed all rows up to this number. */
  | { readonly type: 'acknowledged'; readonly row: number }

/**
 * A PostgreSQL client that checks the acknowledged rows, and then inserts numbered rows over one
 * connection, each in its own transaction.
 */
export async function writeRows(
  { host, port, acknowledged }: RowWriterInit,
  tell: (event: RowEvent) => void,
  signal: AbortSignal,
): Promise<never> {
  const postgres = await untilThere({ host, port }, signal)
  await postgres.query('create table if not exists rows (number int primary key)')
  const [found] = await postgres.query(`select count(*) from rows where number <= ${acknowledged}`)
  tell({ type: 'found', missing: acknowledged - Number(found) })
  // There may be one more row, since the outcome of the last insert is unknown.
  const [last] = await postgres.query('select coalesce(max(number), 0) from rows')
  for (let row = Number(last) + 1; ; row++) {
    await postgres.query(`insert into rows values (${row})`)
    tell({ type: 'acknowledged', row })
  }
}

type Address = Pick<RowWriterInit, 'host' | 'port'>

/** Retries until it is connected, since the guest may still be booting. */
async function untilThere(address: Address, signal: AbortSignal): Promise<Postgres> {
  for (;;) {
    try {
      return await Postgres.connect(address, signal, CONNECT_MS_MAX)
    } catch {
      await setTimeout(RETRY_MS, undefined, { signal })
    }
  }
}
