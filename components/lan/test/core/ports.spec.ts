import { expect, it } from 'vitest'
import { formatPorts, parsePorts, type Ports, urlOf } from '../../src/core/ports.ts'

it.each([
  ['80', '80:80/tcp', 'http://h'],
  [':443', '443:443/tcp', 'https://h'],
  ['81:80', '81:80/tcp', 'http://h:81'],
  ['0.0.0.0:80:2283/TCP', '80:2283/tcp', 'http://h'],
  ['53:53/udp', '53:53/udp', 'udp://h:53'],
  ['127.0.0.1::65535', '127.0.0.1:65535:65535/tcp', 'tcp://h:65535'],
  ['10.0.0.1:10-12:20-22', '10.0.0.1:10-12:20-22/tcp', 'tcp://h:10-12'],
  ['8000-9000:80', '8000:80/tcp', 'http://h:8000'],
])('-p %s is %s', (text, meant, url) => {
  const ports = parsePorts(text) as Ports
  expect([formatPorts(ports), urlOf('h', ports)]).toEqual([meant, url])
})

it.each([
  ['', /must be like/],
  ['127.0.0.1:80', /must be like/],
  ['0', /from 1/],
  ['65536:1', /from 1/],
  ['9-8', /lowest/],
  ['1:1-2', /equally long/],
  ['1/sctp', /tcp or udp/],
  ['[::1]:1:1', /IPv6/],
  ['localhost:1:1', /no IPv4/],
])('-p %s is refused', (text, why) => {
  expect(parsePorts(text)).toMatch(why)
})
