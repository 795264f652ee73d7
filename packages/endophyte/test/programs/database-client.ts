/**
 * A client of the guest's PostgreSQL on one TCP connection. It makes numbered transfers between
 * accounts. At the end it has the server check its files, and compares the balances with the
 * transfers, which reveals any loss.
 *
 * usage: database-client.ts ADDRESS PORT TRANSFERS_BEFORE
 */
import { connect } from 'node:net'
import type { ClientCommand, ClientReport } from '../network/client-protocol.ts'

const ACCOUNTS = 100
const MONEY = 1_000

const TABLES = `
  create extension amcheck;
  create table accounts (id int primary key, balance int not null);
  create table transfers (number int primary key, source int, target int, amount int, note text);
  insert into accounts select id, ${MONEY} from generate_series(1, ${ACCOUNTS}) id`

/**
 * The queries that pg_amcheck runs with --heapallindexed, --parent-check and --rootdescend. They
 * report a problem as a row or an error.
 */
const CHECKS = [
  `select relname || ': ' || found.msg from pg_class, verify_heapam(pg_class.oid) found
    where relkind in ('r', 't') and relpersistence = 'p'`,
  `select null from pg_class join pg_index on indexrelid = pg_class.oid
      join pg_am on relam = pg_am.oid, bt_index_parent_check(pg_class.oid, true, true)
    where amname = 'btree' and indisvalid and relpersistence = 'p'`,
  `select 'all money is ' || sum(balance) from accounts having sum(balance) <> ${ACCOUNTS * MONEY}`,
  `select 'account ' || id || ' has ' || balance from accounts where balance <> ${MONEY}
      + (select coalesce(sum(amount), 0) from transfers where target = id)
      - (select coalesce(sum(amount), 0) from transfers where source = id)`,
]

const [host = '', port = '', before = ''] = process.argv.slice(2)
const socket = connect({ host, port: Number(port), noDelay: true })
const problems: string[] = []
let answered = Number(before)
let gapMs = 0
let reportAt = Infinity
let isEnding = false
let received = Buffer.alloc(0)
/** The rows of the query in progress. */
let rows: string[] = []
let done = Promise.withResolvers<readonly string[]>()

/** Sends a message of PostgreSQL's protocol 3.0. The startup message has no type. */
function send(type: string, ...texts: readonly string[]): void {
  const content = Buffer.from(texts.map((text) => `${text}\0`).join(''))
  const length = Buffer.alloc(4)
  length.writeUInt32BE(content.length + 4)
  socket.write(Buffer.concat([Buffer.from(type), length, content]))
}

/**
 * Runs the statements in `text` as one transaction.
 * @returns the first column of all rows
 */
async function query(text: string): Promise<readonly string[]> {
  send('Q', text)
  return await done.promise
}

function take(type: string, content: Buffer): void {
  if (type === 'E') fail(content.toString().replaceAll('\0', ' '))
  // A data row starts with the column count and the first column's length, which is -1 for null.
  const length = type === 'D' ? content.readInt32BE(2) : -1
  if (length >= 0) rows.push(content.toString('utf8', 6, 6 + length))
  if (type !== 'Z') return
  const { resolve } = done
  done = Promise.withResolvers()
  resolve(rows)
  rows = []
}

function report(): void {
  const told: ClientReport = { answered, gapMs, problems }
  process.send?.(told)
  gapMs = 0
  reportAt = Infinity
}

function fail(problem: string): void {
  problems.push(problem)
  report()
}

async function transfer(): Promise<void> {
  const number = answered + 1
  const [source, target, amount] = [number % ACCOUNTS, (number * 7 + 3) % ACCOUNTS, number % 50]
  const beganAt = performance.now()
  const [found] = await query(
    `update accounts set balance = balance - ${amount} where id = ${source + 1};
    update accounts set balance = balance + ${amount} where id = ${target + 1};
    insert into transfers values (${number}, ${source + 1}, ${target + 1}, ${amount},
      repeat(md5('${number}'), 20)) returning number`,
  )
  gapMs = Math.max(gapMs, performance.now() - beganAt)
  if (found !== `${number}`) fail(`transfer ${number} was ${found}`)
  answered = number
  if (answered >= reportAt) report()
}

async function run(): Promise<void> {
  send('', '\0\x03\0', 'user', 'postgres', '')
  await done.promise
  if (answered === 0) await query(TABLES)
  else {
    // The transfer that was in flight may or may not have been committed.
    const [last] = await query('select max(number) from transfers')
    if (last === `${answered + 1}`) answered++
  }
  while (!isEnding) await transfer()
  const [found] = await query(`select count(*) || ' up to ' || max(number) from transfers`)
  if (found !== `${answered} up to ${answered}`) problems.push(`found ${found}, not ${answered}`)
  for (const check of CHECKS) problems.push(...(await query(check)))
  report()
}

socket.on('error', ({ message }) => fail(message))
socket.on('close', () => fail('the connection was closed'))
socket.on('connect', () => void run())
socket.on('data', (bytes: Buffer) => {
  received = Buffer.concat([received, bytes])
  while (received.length >= 5) {
    const end = 1 + received.readUInt32BE(1)
    if (received.length < end) return
    take(received.toString('latin1', 0, 1), received.subarray(5, end))
    received = received.subarray(end)
  }
})
process.on('message', (command: ClientCommand) => {
  if (command.type === 'read all') isEnding = true
  else if (command.count > 0) reportAt = answered + command.count
  else report()
})
process.on('disconnect', () => process.exit())
