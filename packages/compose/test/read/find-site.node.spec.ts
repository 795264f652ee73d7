/** Reads the HTTPS routes of projects with the real Compose. */
import { expect, it } from 'vitest'
import { httpsLines } from '../../src/component/cli/deploy/https.ts'
import { withProxy } from '../../src/engine/apply/proxy-service.ts'
import { reachWarnings } from '../../src/core/read/reach.ts'
import type { HttpsSetting, HttpsRequest } from '../../src/index.ts'
import { read } from './folder-kit.ts'

const NO_DOMAIN = { domain: undefined }

async function siteOf(services: string, https?: HttpsRequest, setting?: Partial<HttpsSetting>) {
  const known = {
    domain: 'example.org',
    localNames: ['shop.garden.local'],
    isNew: true,
    ...setting,
  }
  const files = { 'compose.yaml': `services:\n${services}` }
  const project = await read(files, { https, findHttps: async () => known })
  const routes = httpsLines(project.source).flatMap(
    (line) => /https:\/\/(.*)/.exec(line)?.[1] ?? [],
  )
  return { ...project, routes, web: project.source.model.services['web'] }
}

const labelled = (...labels: string[]): string =>
  `  web:\n    image: a\n    expose: [3000]\n    labels:\n` +
  labels.map((one) => `      - '${one}'\n`).join('')
const RULE = 'traefik.http.routers.a.rule='
const COOLIFY = `  web:
    image: a
    environment: [SERVICE_URL_WEB_5100, 'URL=$SERVICE_URL_WEB', PROTOCOL=https]`

it('a file that expects HTTPS says how to get it, and that works', async () => {
  const plain = await siteOf(COOLIFY, {}, NO_DOMAIN)
  expect(reachWarnings(plain.source, 'compose').join()).toContain('give --https web:5100')
  const { source, web, ports } = await siteOf(COOLIFY, { routes: ['web:5100'] }, NO_DOMAIN)
  expect(web?.environment).toMatchObject({ URL: 'https://shop.garden.local' })
  expect([...ports, ...reachWarnings(source, 'compose')]).toEqual([])
})

it("a new project gets its template's routes, and an existing one keeps its URLs", async () => {
  const text = `${COOLIFY}\n  s3: { image: b, environment: [SERVICE_FQDN_FILES_9000] }`
  expect((await siteOf(text)).routes).toEqual([
    'shop.example.org leads to web:5100',
    'files-shop.example.org leads to s3:9000',
  ])
  const old = await siteOf(text, {}, { isNew: false })
  expect([old.routes, old.warnings[0]]).toEqual([[], expect.stringContaining('--https auto')])
  expect((await siteOf(text, { routes: ['auto'] }, { isNew: false })).ports).toEqual(old.ports)
})

it('labels give hosts, paths and ports', async () => {
  const { routes, warnings } = await siteOf(
    labelled(
      RULE + 'Host(`app.elsewhere.com`) || (Host(`API.example.org`) && PathPrefix(`/v1`))',
      'traefik.http.routers.a.middlewares=secure@docker',
      'traefik.http.middlewares.secure.redirectScheme.scheme=https',
      ...['caddy=example.org', 'caddy.reverse_proxy=/ws* {{upstreams 81}}'],
    ),
  )
  expect(routes).toEqual([
    'shop.example.org leads to web:3000',
    'api.example.org/v1 leads to web:3000',
    'example.org/ws leads to web:81',
  ])
  expect(warnings.join()).toContain('app.elsewhere.com is served as shop.example.org')
})

it('a middleware, a filter and a directive are refused with their lines', async () => {
  const text = labelled(
    RULE + 'Host(`a.example.org`) && ClientIP(`10.0.0.0/8`)',
    'traefik.http.routers.a.middlewares=login@file',
    ...['caddy=b.example.org', 'caddy.basicauth=/'],
  )
  await expect(siteOf(text)).rejects.toThrow(/:6: .*only Host.*:7: .*only login.*:9: .*only login/s)
  expect((await siteOf(text, { routes: [] })).routes).toEqual([])
})

it('the last choice stays, and its name replaces the address after https://', async () => {
  const choice = { routes: ['80'], isPublic: true, keepsPorts: false }
  const { source, web, warnings } = await siteOf(
    `  web:
    image: a
    ports: ['22:22']
    deploy: { update_config: { order: start-first } }
    environment: ['A=https://$MYCELIUM_HOST/a', 'B=$MYCELIUM_HOST:22']`,
    {},
    { isNew: false, choice },
  )
  expect(source.https?.choice).toEqual(choice)
  expect(web?.environment).toEqual({ A: 'https://shop.example.org/a', B: '${MYCELIUM_HOST}:22' })
  expect(warnings.join()).toContain('start-first is ignored, because two containers cannot publish')
})

it('a project with a proxy of its own gets TLS passed through', async () => {
  const proxy = `  edge: { image: traefik, ports: ['443:8443'] }`
  const { source, routes } = await siteOf(labelled(RULE + 'Host(`a.example.org`)') + proxy)
  expect(routes).toEqual(['a.example.org leads to edge:8443'])
  const { services } = withProxy(source).model
  expect(Object.keys(services)).toEqual(['edge', 'web'])
  expect(services['edge']?.ports?.[1]).toMatchObject({ published: '61443', target: 8_443 })
})

it('each wrong route is named', async () => {
  const routes = ['web', 'wbe:80', 'bank.com=web:80', '/a b=web:80', 'web:80']
  await expect(siteOf('  web: { image: a, network_mode: none }', { routes })).rejects.toThrow(
    /web: must be like.*services: web.*not in example.org.*a b=web:80: must.*cannot reach web/s,
  )
})

it("a template's main port gets the project's name, and each port gets plain HTTP", async () => {
  const { routes, source } = await siteOf(
    '  web: { image: a, environment: [SERVICE_URL_A_3000, SERVICE_URL_A_8443] }\n# port: 8443',
  )
  expect(routes).toEqual([
    'shop.example.org leads to web:8443',
    'a-3000-shop.example.org leads to web:3000',
  ])
  expect(source.https?.routes[0]?.isTls).toBe(false)
})

it('a rule without a host applies to all names, and no two hosts get the same name', async () => {
  const { routes } = await siteOf(
    labelled(RULE + 'PathPrefix(`/v1`) || Host(`admin.test`) || Host(`shop.example.org`)'),
  )
  expect(routes.map((line) => line.split(' ')[0]).sort()).toEqual([
    ...['admin-shop.example.org', 'admin-shop.example.org/v1'],
    ...['shop.example.org', 'shop.example.org/v1'],
  ])
})

it("a blocked path, an address with a path and a template's login are refused", async () => {
  const text = labelled(
    ...[RULE + 'PathPrefix(`/admin`)', 'traefik.http.routers.a.service=noop@internal'],
    ...['caddy=b.example.org/open*', 'caddy.reverse_proxy={{upstreams}}'],
  )
  await expect(siteOf(text)).rejects.toThrow(/:6: .*no port.*caddy may have only host names/s)
  const login = `${COOLIFY}\n    labels: [traefik.http.middlewares.a.basicauth.users=b]`
  await expect(siteOf(login)).rejects.toThrow(/:5: .*only login/)
})
