import { expect, it } from 'vitest'
import { SecretOwners } from '../../../src/core/read/own-secrets.ts'
import { remedyForUnset } from '../../../src/core/model/secret-names.ts'
import { outlineYaml } from '../../../src/read/outline-yaml.ts'

/** The settings of each service, whose name is also its image. `NAME` alone is `NAME=${NAME}`. */
type Services = Readonly<Record<string, string>>

async function ownersOf(
  services: Services,
  given: Record<string, string> = {},
): Promise<SecretOwners> {
  const entries = Object.entries(services).map(([name, settings]) => {
    const words = settings.split(' ')
    const isOption = words[0]?.startsWith('--') === true
    const environment = words.map((one) => (one.includes('=') ? one : `${one}=\${${one}}`))
    const image = `example/${name.replace(/\d$/, '')}:1`
    return [name, { image, ...(isOption ? { command: words } : { environment }) }] as const
  })
  const outline = await outlineYaml(
    JSON.stringify({ services: Object.fromEntries(entries) }),
    'a.yaml',
  )
  return new SecretOwners(outline, new Map(Object.entries(given)))
}

it.each<[string, Services]>([
  ['APP_KEY', { desk: 'APP_KEY' }],
  ['DESK_KEY', { desk: 'APP_KEY=${DESK_KEY}' }],
  ['DESK_MASTERKEY', { desk: 'DESK_MASTERKEY' }],
  ['DESK_ADMIN_TOKEN', { desk: 'DESK_ADMIN_TOKEN' }],
  ['MAIL_PASSWORD', { postgres: 'POSTGRES_PASSWORD=${MAIL_PASSWORD}' }],
  ['X', { mariadb: 'MARIADB_ROOT_PASSWORD=${X:?}' }],
  ['PROXY_PW', { cache: '--requirepass ${PROXY_PW}' }],
  ['PROXY_DB_PASSWORD', { proxy: 'PROXY_DB_PASSWORD', store: 'PROXY_DB_PASSWORD' }],
  ['RUNNER_TOKEN', { forge: 'RUNNER_TOKEN', agent: 'TOKEN=${RUNNER_TOKEN}' }],
  ['SEARCH_API_KEY', { desk: 'SEARCH_API_KEY', search: 'SEARCH_API_KEY' }],
  ['GITLAB_ROOT_PASSWORD', { 'gitlab-ce': 'GITLAB_ROOT_PASSWORD' }],
  ['A_PASSWORD', { desk: 'WEB_API_PASSWORD=${A_PASSWORD}' }],
  ['API_JWT_SECRET', { desk: 'API_JWT_SECRET' }],
  ['NEXTAUTH_SECRET', { desk: 'NEXTAUTH_SECRET NEXTAUTH_URL' }],
  ['APP_SECRET', { desk: 'APP_SECRET APP_URL APP_ID' }],
  ['DESK_SECRET_KEY', { 'desk-ng': 'DESK_SECRET_KEY DESK_URL' }],
  ['DB_PASSWORD', { desk: 'DB_PASSWORD DB_HOST=store:5432' }],
  ['DB_PASSWORD', { desk: 'DB_PASSWORD DB_HOST=${DB_HOST:-store}' }],
  ['DB_PASSWORD', { desk: 'URL=sql://me:${DB_PASSWORD}@store/desk' }],
])('%s is generated for %j', async (name, services) => {
  expect((await ownersOf(services)).passwordFor(name)).toMatchObject({ name })
})

it.each<[string, Services, Record<string, string>?]>([
  ['SLACK_SIGNING_SECRET', { bot: 'SLACK_SIGNING_SECRET' }],
  ['ACME_APP_SECRET', { bot: 'ACME_APP_SECRET ACME_APP_ID' }],
  ['ACME_SECRET', { bot: 'ACME_SECRET ACME_URL' }],
  ['DB_PASSWORD', { desk: 'DB_PASSWORD DB_HOST' }],
  ['DB_PASSWORD', { desk: 'DB_PASSWORD DB_HOST' }, { DB_HOST: 'sql.example.com' }],
  ['A_PW', { postgres: 'PGPASSWORD=${A_PW} PGHOST=192.0.2.1' }],
  ['DB_PASSWORD', { desk: 'URL=sql://me:${DB_PASSWORD}@${DB_AT}/desk' }],
  ['DNS_PASSWORD', { 'dns-exporter': 'DNS_PASSWORD DNS_HOSTNAME' }],
  ['A_PASSWORD', { desk: 'SMTP_PASSWORD=${A_PASSWORD}' }],
  ['SMTP_PASSWORD', { desk: 'SMTP_PASSWORD', mailer: 'SMTP_PASSWORD' }],
  ['VPN_PASSWORD', { vpn: 'VPN_PASSWORD' }],
  ['ACME_TOKEN', { desk1: 'ACME_TOKEN', desk2: 'ACME_TOKEN' }],
  ['ACME_API_KEY', { desk: 'ACME_API_KEY', jobs: 'ACME_API_KEY' }],
  ['DROPBOX_APP_KEY', { desk: 'DROPBOX_APP_KEY' }],
  ['ALLOW_EMPTY_PASSWORD', { desk: 'ALLOW_EMPTY_PASSWORD' }],
])('%s is not generated for %j', async (name, services, given) => {
  expect((await ownersOf(services, given)).passwordFor(name)).toBeUndefined()
})

it('a key gets the form that it needs, or a remedy that names a command', async () => {
  const owners = await ownersOf({ desk: 'APP_KEY=base64:${A} FERNET_KEY B_MASTERKEY' })
  expect(['A', 'FERNET_KEY', 'B_MASTERKEY'].map((name) => owners.passwordFor(name))).toMatchObject([
    { form: 'base64', length: 32 },
    { form: 'base64', length: 32 },
    { form: 'alphanumeric', length: 32 },
  ])
  expect(remedyForUnset('VAPID_PRIVATE_KEY')).toContain('generate-vapid-keys')
  expect(remedyForUnset('CREDS_KEY')).toContain('openssl rand')
  expect(remedyForUnset('PORT')).toBe('set it in .env')
})
