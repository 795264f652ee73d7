import { expect, it } from 'vitest'
import { RequestScanner } from '../../../src/core/engine-api/engine-requests.ts'

const head = (line: string, ...headers: string[]): string =>
  [`${line} HTTP/1.1`, ...headers, '', ''].join('\r\n')

function scan(text: string, step = text.length) {
  const scanner = new RequestScanner()
  const found = { audited: [] as string[], passed: '' }
  for (let at = 0; at < text.length; at += step) {
    for (const effect of scanner.push(Buffer.from(text.slice(at, at + step)))) {
      if ('refuse' in effect) throw new Error(effect.refuse)
      if ('pass' in effect) found.passed += Buffer.from(effect.pass).toString()
      else found.audited.push(`${effect.audit.method} ${effect.audit.path}`)
    }
  }
  return found
}

it.each([1, 7, 1_000])('finds each change and copy of a connection, in pieces of %i', (step) => {
  const body = head('DELETE /in-a-body')
  const passed = [
    head('HEAD /_ping'),
    head('POST /v1.44/build?buildargs=secret', `Content-Length: ${body.length}`) + body,
    head('GET /v1.44/containers/json'),
    head('PUT /containers/a/archive', 'transfer-encoding: chunked'),
    `${body.length.toString(16)}\r\n${body}\r\n0\r\n\r\n`,
    head('GET /containers/a/%61rchive'),
    head('GET /images/get?names=a'),
  ].join('')
  const audited = [
    'POST /build',
    'PUT /containers/a/archive',
    'GET /containers/a/%61rchive',
    'GET /images/get',
  ]
  expect(scan(passed, step)).toEqual({ passed, audited })
})

it('makes an upgrade the last request of its connection', () => {
  expect(scan(`${head('GET /attach/ws', 'Upgrade: websocket')}any\n`)).toEqual({
    audited: ['GET /attach/ws'],
    passed: `${head('GET /attach/ws', 'Upgrade: websocket', 'Connection: close')}any\n`,
  })
})

it.each([
  '\r\n',
  'GET / HTTP/1.0\r\n',
  'GET / HTTP/1.1\n',
  head('PUT /', 'Content-Length: 1', 'Transfer-Encoding: chunked'),
  head('PUT /', 'Content-Length: +1'),
  head('PUT /', 'Content-Length : 1'),
  head('PUT /', 'A: b', ' Content-Length: 1'),
  head('PUT /', `A: ${'b'.repeat(262_144)}`),
  `${head('PUT /', 'Transfer-Encoding: chunked')}1;a\r\n`,
  `${head('PUT /', 'Transfer-Encoding: chunked')}1\r\nab\r\n`,
])('refuses what is ambiguous or too long: %#', (text) => {
  expect(() => scan(text)).toThrow(/not plain|more than/)
})
