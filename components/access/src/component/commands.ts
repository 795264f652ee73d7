/** The input and output schemas of the commands for people, keys, namespaces and the CA. */
import {
  type Client,
  clientOf,
  type CommandSpecs,
  type Handlers,
  namespaceName as name,
  nothing,
  wholeNumber,
} from '@mycelium/component'
import * as z from 'zod'
import { GRANTS_MAX, KEY_SECONDS_DEFAULT, KEY_SECONDS_MAX } from '../constants.ts'

/** The grants of a caller, such as `shop=operate`. */
export const grants = z.lazy(() =>
  z
    .array(
      z
        .string()
        .regex(
          /^[a-z][a-z0-9-]{0,31}=(?:use|read|operate|admin)$/,
          'must be NAMESPACE=ROLE or network=ROLE, with the role use, read, operate or admin',
        ),
    )
    .min(1)
    .max(GRANTS_MAX, `must be at most ${GRANTS_MAX}`),
)
const texts = z.lazy(() => z.array(z.string()))
const named = z.lazy(() => z.object({ name }))
const granted = z.lazy(() => z.object({ name, grants }))
const holder = z.lazy(() => z.object({ name: z.string(), grants: texts }))
/** `token` is for `mycelium login`, and `secret` for the header `Authorization: Bearer`. */
const issued = z.lazy(() =>
  z.object({ name: z.string(), token: z.string(), secret: z.string(), ca: z.string() }),
)

/** `delegations` names those that have ended with a person or a key. */
const revoked = z.lazy(() => z.object({ delegations: texts.optional() }))

const authority = z.lazy(() =>
  z.object({
    name: z.string(),
    /** The SHA-256 of the certificate. */
    fingerprint: z.string(),
    certificate: z.string(),
    /** False for the CA of an earlier release, whose limits some clients ignore. */
    hasIntermediate: z.boolean(),
  }),
)

/** `people` need new invitations or codes, and `keys` are the revoked API keys. */
const renewals = z.lazy(() => {
  const person = z.object({ name: z.string(), hadLogin: z.boolean(), hadPassword: z.boolean() })
  return z.object({ people: z.array(person), keys: z.array(holder) })
})

/** An absent field keeps its value, and `none` removes a limit. */
const namespaceChange = z.lazy(() => {
  const limit = z.union([wholeNumber(0, 2 ** 32 - 1), z.literal('none')]).optional()
  return z.object({
    name,
    memoryMebibytes: limit,
    diskMebibytes: limit,
    projects: limit,
    /** The most tasks that run at once. Each running one is a lease in the shared state. */
    tasks: z.union([wholeNumber(0, 1_024), z.literal('none')]).optional(),
    reachesLan: z.boolean().optional(),
  })
})

const READ = { authority: 'read', where: 'daemon', input: nothing } as const
const CHANGE = {
  authority: 'admin',
  where: 'daemon',
  isAudited: true,
  auditedFields: ['name', 'grants', 'memoryMebibytes', 'diskMebibytes', 'projects', 'reachesLan'],
  // The first key waits for the full nodes to listen.
  silenceMs: 30_000,
  output: nothing,
} as const
const ADMIN = { ...CHANGE, access: { role: 'admin', on: 'network' } } as const
/** The handlers of these commands limit them to what is the caller's own. */
const ANYONE = { role: 'read', on: 'anywhere' } as const
const SELF = { role: 'read', on: 'self' } as const

export const ACCESS_COMMANDS = {
  'person.add': {
    ...ADMIN,
    summary: 'Add a person, and print an invitation',
    input: granted,
    output: issued,
  },
  'person.invite': {
    ...ADMIN,
    summary: 'Print a new invitation, for another machine of a person',
    input: named,
    output: issued,
  },
  'person.set': { ...ADMIN, summary: "Replace a person's grants", input: granted },
  'person.remove': {
    ...ADMIN,
    summary: 'Remove a person with all logins and keys',
    input: named,
    output: revoked,
  },
  'person.list': {
    ...READ,
    summary: 'List the people and their grants',
    access: ADMIN.access,
    output: z.lazy(() => z.object({ people: z.array(holder) })),
  },
  'key.create': {
    ...CHANGE,
    summary: 'Create an API key, and print its token',
    access: ANYONE,
    input: z.lazy(() =>
      z.object({
        name,
        grants,
        ttlSeconds: wholeNumber(1, KEY_SECONDS_MAX).default(KEY_SECONDS_DEFAULT),
      }),
    ),
    output: issued,
  },
  'key.remove': {
    ...CHANGE,
    summary: 'Revoke an API key, a login, an invitation or a delegation',
    access: ANYONE,
    input: z.lazy(() =>
      z.object({ name: z.string().regex(/^[a-z0-9/.-]{1,128}$/, 'is not the name of a key') }),
    ),
    output: revoked,
  },
  'key.list': {
    ...READ,
    summary: 'List API keys, logins, invitations and delegations',
    access: ANYONE,
    output: z.lazy(() => {
      const key = holder.unwrap().extend({
        kind: z.string(),
        expiresAtMs: z.int().optional(),
        /** For a delegation: the login, API key or person with which it ends. */
        endsWith: z.string().optional(),
      })
      return z.object({ keys: z.array(key) })
    }),
  },
  'namespace.create': { ...ADMIN, summary: 'Create a namespace', input: namespaceChange },
  'namespace.set': {
    ...ADMIN,
    summary: "Change a namespace's quota, or its access to the LAN",
    input: namespaceChange,
  },
  'namespace.remove': { ...ADMIN, summary: 'Remove an empty namespace', input: named },
  'namespace.list': {
    ...READ,
    summary: 'List the namespaces with their quotas and usage',
    access: ANYONE,
    output: z.lazy(() => {
      const usage = z.object({
        memoryMebibytes: z.int(),
        diskMebibytes: z.int(),
        projects: z.int(),
      })
      const quota = usage.extend({ tasks: z.int() }).partial()
      const namespace = z.object({ name, usage, quota, reachesLan: z.boolean() })
      return z.object({ namespaces: z.array(namespace) })
    }),
  },
  'ca.show': { ...READ, summary: "Show the network's CA", access: ANYONE, output: authority },
  // A remote caller would end its own login, and could invite nobody again.
  'ca.replace': {
    ...CHANGE,
    summary: "Replace the network's CA, and end all logins, API keys and passwords",
    input: nothing,
    output: z.lazy(() => authority.unwrap().extend(renewals.unwrap().shape)),
  },
  'ca.renewals': {
    ...READ,
    summary: 'List the logins, API keys and passwords that a new CA has left to renew',
    access: ADMIN.access,
    output: renewals,
  },
  'access.login': {
    ...CHANGE,
    summary: 'Log in to a remote network with an invitation or a key',
    access: SELF,
    input: nothing,
    /** `secret` replaces that of an invitation. */
    output: z.lazy(() => holder.unwrap().extend({ secret: z.string().optional() })),
  },
  'access.logout': {
    ...CHANGE,
    summary: 'Revoke this login, and remove its context',
    access: SELF,
    input: nothing,
    output: revoked,
  },
  'access.whoami': { ...READ, summary: 'Show your name and grants', access: SELF, output: holder },
} as const satisfies CommandSpecs

export type Commands = typeof ACCESS_COMMANDS
/** The handlers of the commands whose names begin with one word. */
export type HandlersOf<Group extends string> = Handlers<
  Pick<Commands, Extract<keyof Commands, `${Group}.${string}`>>
>

export const runCommand: Client<Commands> = clientOf(ACCESS_COMMANDS)
