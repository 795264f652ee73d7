import { expect, it } from 'vitest'
import { clientHello } from '@mycelium/test-support/client-hello'
import { HELLO_BYTES_MAX, readServerName } from '../../src/core/server-name.ts'

it.each([
  ['GET / HTTP/1.1\r\nX-Host: b\r\nhOST:\tA.Test.:80 \r\n', { name: 'a.test' }],
  ['GET / HTTP/1.1\nHost:a.test\n', { name: 'a.test' }],
  ['GET / HTTP/1.1\r\nHost: a.te', 'incomplete'],
  ['POST / HTTP/1.0\r\n\r\nHost: a.test\r\n', 'none'],
  ['GET / HTTP/1.1\r\nHost: a.test b.test\r\n', 'none'],
  ['\x16', 'none'],
])('reads the request %j', (text, expected) => {
  expect(readServerName('http', Buffer.from(text))).toEqual(expected)
})

it('reads a ClientHello up to the limit, and refuses other protocols at once', () => {
  const name = 'a.test'
  const room = HELLO_BYTES_MAX - clientHello({ name }).length
  expect(readServerName('https', clientHello({ name, paddingBytes: room }))).toEqual({ name })
  expect(readServerName('https', clientHello({ name, paddingBytes: room + 1 }))).toBe('none')
  expect(readServerName('https', clientHello({ name, recordBytes: 1 }))).toEqual({ name })
  expect(readServerName('https', Buffer.from('G'))).toBe('none')
})
