import { connect } from 'node:net'
import { expect, test } from 'vitest'
import { preparePostgresGuest } from '../../src/index.ts'
import { boot } from '../boot-kit.ts'
import { lacking } from '../lacking.ts'

/** Builds a message of PostgreSQL's protocol 3.0. The startup message has no type. */
function message(type: string, ...texts: readonly string[]): Buffer {
  const content = Buffer.from(texts.map((text) => `${text}\0`).join(''))
  const length = Buffer.alloc(4)
  length.writeUInt32BE(content.length + 4)
  return Buffer.concat([Buffer.from(type), length, content])
}
const VERSION = '\0\x03\0'

const QUERIES = [
  'create table visits (at timestamptz, place text)',
  "insert into visits values (now(), 'here'), (now() at time zone 'Europe/Berlin', 'there')",
  "select 'found ' || count(*) || ' in ' || current_setting('server_encoding') from visits",
]

const noDisks = lacking('mkfs.ext4')

test.skipIf(noDisks !== '')(`PostgreSQL serves queries from a disk${noDisks}`, async () => {
  await using guest = boot(await preparePostgresGuest(), { guestPort: 5432 })
  await guest.line(/ready to accept connections/)
  const client = connect(await guest.port(), '127.0.0.1')
  client.write(message('', VERSION, 'user', 'postgres', ''))
  for (const query of QUERIES) client.write(message('Q', query))
  client.write(message('X'))
  let answer = ''
  for await (const chunk of client) answer += String(chunk)
  expect(answer).toContain('found 2 in UTF8')
  expect(guest.lines.filter((line) => /ERROR|FATAL|WARNING/.test(line))).toEqual([])
})
