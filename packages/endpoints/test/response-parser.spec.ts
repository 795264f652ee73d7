import { request } from 'node:http'
import { Duplex } from 'node:stream'
import { text } from 'node:stream/consumers'
import { expect, it } from 'vitest'
import {
  RESPONSE_HEAD_BYTES_MAX,
  type ResponseHead,
  ResponseParser,
} from '../src/response-parser.ts'

const OK = 'HTTP/1.1 200 OK\r\n'
const TWO = 'Content-Length: 2\r\n\r\nok'
const CHUNKED = `${OK}Transfer-Encoding: Chunked\r\n\r\n`

function read(answer: string, pieceBytes = answer.length): { seen: object; isReusable: boolean } {
  const heads: ResponseHead[] = []
  const reader = new ResponseParser('GET', (head) => heads.push(head))
  let body = ''
  for (let at = 0; at < answer.length; at += pieceBytes) {
    body += reader.read(Buffer.from(answer.slice(at, at + pieceBytes), 'latin1')).join('')
  }
  const isReusable = reader.isWhole && !reader.isLast
  reader.end()
  if (!reader.isWhole) throw new Error('a part')
  return { seen: { heads, body }, isReusable }
}

async function readByNode(answer: string): Promise<object> {
  const stream = new Duplex({ read: () => {}, write: (_chunk, _encoding, done) => done() })
  stream.push(answer, 'latin1')
  stream.push(null)
  return await new Promise((resolve, reject) => {
    const asked = request({ createConnection: () => stream }, (got) => {
      const { statusCode: status, statusMessage: reason, rawHeaders } = got
      text(got).then((body) => resolve({ heads: [{ status, reason, rawHeaders }], body }), reject)
    })
    asked.on('error', reject).end()
  })
}

it.each([
  [`${OK}${TWO}`, true],
  [`\r\nHTTP/1.1 200\r\nA:\r\nB: \t \xc3\xa0 \t\r\nb:c:d\r\n${TWO}`, true],
  [`HTTP/1.1 100 Continue\r\n\r\nHTTP/1.1 103 Hints\r\nLink: x\r\n\r\n${OK}${TWO}`, true],
  [`${CHUNKED}0A;a=b\r\n0\r\n\r\n56789\r\n1\r\nx\r\n0\r\nA: b\r\n\r\n`, true],
  [`${OK}Content-Length: 0\r\n\r\n`, true],
  ['HTTP/1.1 204 None\r\n\r\n', true],
  ['HTTP/1.1 304 Same\r\nContent-Length: 2\r\n\r\n', false],
  [`${OK}Connection: a, Close\r\n${TWO}`, false],
  [`HTTP/1.0 200 OK\r\n${TWO}`, false],
  [`${OK}\r\nup to the end`, false],
])('parses %j as Node does, in chunks of any size', async (answer, isReusable) => {
  const seen = await readByNode(answer)
  for (let bytes = 1; bytes <= answer.length; bytes++) {
    expect(read(answer, bytes)).toEqual({ seen, isReusable })
    if (isReusable) expect(() => read(answer.slice(0, bytes - 1))).toThrow('a part')
  }
})

it.each([
  'SSH-2.0\r\n',
  'HTTP/1.1 200 OK\nContent-Length: 0\n\n',
  ...['A : b', 'A: b\r\n c', 'A: b\rc', 'A: \0', ': b', 'Content-Length: 2'].map(
    (line) => `${OK}${line}\r\n${TWO}`,
  ),
  `${OK}Transfer-Encoding: chunked\r\n${TWO}`,
  ...['+2', '2, 2', '0x2', '', '9'.repeat(30)].map((n) => `${OK}Content-Length: ${n}\r\n\r\nok`),
  ...['1', '-2', '2 ', '0x2', '', 'f'.repeat(17)].map((n) => `${CHUNKED}${n}\r\nok\r\n0\r\n\r\n`),
  `${CHUNKED}0\r\n${OK}\r\n`,
])('refuses %j, as Node does', async (answer) => {
  await expect(readByNode(answer)).rejects.toThrow()
  for (const bytes of [1, 999]) expect(() => read(answer, bytes)).toThrow('answered with')
})

it('rejects upgrades and encodings that it cannot forward', () => {
  expect(() => read('HTTP/1.1 101 Up\r\n\r\n')).toThrow('upgrade')
  expect(() => read(`${OK}Transfer-Encoding: gzip, chunked\r\n\r\n`)).toThrow('encoding gzip')
})

it('drops data after the response, and marks the stream as not reusable', () => {
  expect(read(`${OK}${TWO}${OK}${TWO}`)).toEqual({ ...read(`${OK}${TWO}`), isReusable: false })
})

it('limits the header size, but not the number of chunks', () => {
  expect(() => read('x'.repeat(RESPONSE_HEAD_BYTES_MAX), 999)).toThrow('a part')
  expect(() => read('x'.repeat(RESPONSE_HEAD_BYTES_MAX + 1), 999)).toThrow('bytes of headers')
  expect(() => read(OK + 'a:\r\n'.repeat(RESPONSE_HEAD_BYTES_MAX))).toThrow('bytes of headers')
  const chunks = '1\r\nx\r\n'.repeat(RESPONSE_HEAD_BYTES_MAX)
  expect(read(`${CHUNKED}${chunks}0\r\n\r\n`).isReusable).toBe(true)
})
