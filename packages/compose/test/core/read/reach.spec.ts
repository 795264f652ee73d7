import { type Advised, advisedOf } from '@mycelium/interface/errors'
import { describe, expect, it } from 'vitest'
import type { ComposeService } from '../../../src/core/model/project-source.ts'
import { adaptModel } from '../../../src/core/read/adapt-model.ts'
import { fixPorts } from '../../../src/core/read/fix-ports.ts'
import { reachWarnings } from '../../../src/core/read/reach.ts'

type Services = Readonly<Record<string, ComposeService>>

function plan(services: Services, syntax: 'compose' | 'run' = 'compose') {
  const said: string[] = []
  const at = () => ({
    warn: (line: string | Advised) => void said.push(advisedOf(line).message),
    refuse: () => expect.fail('it is refused'),
  })
  const how = { dialect: {}, outline: [], mayGuess: syntax === 'compose', at }
  const { model, added } = adaptModel({ services }, how)
  const source = fixPorts(model, { enginePort: 2_376, added }, at)
  const inferred = source.ports.filter(({ isInferred }) => isInferred)
  return {
    ports: inferred.map(({ service, port }) => `${service} ${port}`),
    said: [...said, ...reachWarnings(source, syntax)].join('\n'),
  }
}

const TRAEFIK_PORT = { 'traefik.http.services.a.loadbalancer.server.port': '3000' }
const TRAEFIK_RULE = { 'traefik.http.routers.a.rule': 'Host(`a`)' }
const LOCAL = { target: 3_000, published: '8080', host_ip: '127.0.0.1' }

describe('the web port', () => {
  it.each<[string, Services, string[]]>([
    ['the only exposed port', { a: { expose: ['4100/tcp', '53/udp'] } }, ['a 4100']],
    [
      'the exposed port in front of the others',
      {
        a: { expose: ['80'], depends_on: { b: { condition: '' } } },
        b: { expose: ['8000'] },
        c: { image: 'example/postgres:17', expose: ['15432'] },
      },
      ['a 80'],
    ],
    [
      "Traefik's port",
      { a: { labels: TRAEFIK_PORT, ports: [{ target: 22, published: '22' }] } },
      ['a 3000'],
    ],
    ["Traefik's rule", { a: { labels: TRAEFIK_RULE, expose: ['9000', '81'] } }, ['a 81']],
    [
      "Caddy's upstream",
      { a: { labels: { 'caddy_1.reverse_proxy': '{{upstreams 8080}}' } } },
      ['a 8080'],
    ],
    [
      "nginx-proxy's variables",
      {
        a: { environment: { VIRTUAL_HOST: 'a' } },
        b: { environment: { VIRTUAL_HOST: 'b', VIRTUAL_PORT: '80' } },
      },
      ['a 80', 'b 8080'],
    ],
    [
      'a service in the network of another',
      { a: { labels: TRAEFIK_PORT, network_mode: 'service:b' }, b: {} },
      ['b 3000'],
    ],
  ])('is found in %s', (_, services, ports) => {
    expect(plan(services).ports).toEqual(ports)
  })

  it.each<[string, Services, RegExp]>([
    [
      'a database',
      { a: { expose: ['5432'] } },
      /nothing can reach.*give a the line ports: \["PORT:PORT"\]/,
    ],
    ['two exposed ports', { a: { expose: ['80', '81'] } }, /give a the line ports: \["80:80"\]$/],
    [
      'a file with ports',
      { a: { expose: ['81'] }, b: { ports: [{ target: 80, published: '80' }] } },
      /^$/,
    ],
    [
      'a tunnel',
      { a: { expose: ['80'] }, b: { image: 'cloudflare/cloudflared:1' } },
      /nothing can/,
    ],
    [
      'a disabled route',
      { a: { labels: { ...TRAEFIK_PORT, 'traefik.enable': 'false' } } },
      /nothing can/,
    ],
    [
      'a route with a login',
      { a: { labels: { ...TRAEFIK_PORT, 'traefik.http.routers.a.middlewares': 'gate@file' } } },
      /may restrict access/,
    ],
    ...Object.entries({ rule: 'Host(`a`) && ClientIP(`::1`)', 'tls.options': 'clients' }).map(
      ([key, value]): [string, Services, RegExp] => [
        `a route with a restrictive ${key}`,
        { a: { labels: { ...TRAEFIK_PORT, [`traefik.http.routers.a.${key}`]: value } } },
        /may restrict access/,
      ],
    ),
    [
      'an internal virtual host',
      { a: { environment: { VIRTUAL_HOST: 'a', NETWORK_ACCESS: 'internal' } } },
      /may restrict access/,
    ],
    [
      'a local database',
      { a: { ports: [{ ...LOCAL, target: 5_432 }] } },
      /To open this database to the LAN, give a/,
    ],
    ['replicas', { a: { expose: ['80'], scale: 2 } }, /replicas cannot share/],
    [
      'a local port',
      { a: { labels: TRAEFIK_PORT, ports: [LOCAL] } },
      /bound to 127.0.0.1.*\["8080:3000"\] instead, or/,
    ],
    ['a closed service', { a: { expose: ['80'], ports: [] } }, /^$/],
  ])('is not guessed for %s', (_, services, said) => {
    expect(plan(services)).toEqual({ ports: [], said: expect.stringMatching(said) as string })
  })

  it('is not guessed for run, whose remedy is an option', () => {
    expect(plan({ a: { expose: ['80'] } }, 'run').said).toMatch(/To do: give -p 80:80$/)
  })
})

it('warns a service that expects HTTPS, unless the project serves it', () => {
  const a = { expose: ['80'], environment: { URL: 'http://${MYCELIUM_HOST}', SCHEME: 'https' } }
  expect(plan({ a }).said).toContain('SCHEME tells a that it is reached by HTTPS')
  expect(plan({ a, b: { ports: [{ target: 443, published: '443' }] } }).said).toBe('')
})
