/** The schemas of deploys from a git repository. */
import { nodeId } from '@mycelium/component'
import * as z from 'zod'
import { COMMIT, parseRepositoryUrl, REF } from '../../core/git/address.ts'
import { shareName } from './share-name.ts'

/** The most characters of a deploy key or a token. An RSA key of 8,192 bits has 6,500. */
const CREDENTIAL_LENGTH_MAX = 8_192
/** The most characters of a server's own CAs. A followed project's record keeps them. */
export const AUTHORITIES_LENGTH_MAX = 16_384
/** The most registries with CAs of their own. */
export const REGISTRIES_MAX = 8
const PROFILES_MAX = 32
/** A host with an optional port. It names a directory. */
export const REGISTRY: RegExp = /^[a-z\d[][\w.:\]-]{0,254}$/i

export const hostKey = z.lazy(() =>
  z.string().regex(/^SHA256:[A-Za-z\d+/]{43}$/, 'must be a fingerprint, as SHA256:...'),
)

const commit = z.lazy(() => z.string().regex(COMMIT, 'must have 40 or 64 hexadecimal digits'))

/** What is fetched and read. */
const repository = z.lazy(() =>
  z.object({
    url: z
      .string()
      .max(1_024)
      .superRefine((url, context) => {
        const address = parseRepositoryUrl(url)
        if (typeof address === 'string') context.addIssue(address)
      }),
    /** A branch, a tag or a commit. @default the server's default branch */
    ref: z.string().regex(REF, 'must be a branch, a tag or a commit').optional(),
    /** The project's directory or Compose file in the repository. @default its root */
    path: z.string().max(1_024).optional(),
    profiles: z.array(z.string().max(255)).max(PROFILES_MAX).optional(),
    /** The fingerprint that an SSH server must have. @default that of the last deploy, or any */
    hostKey: hostKey.optional(),
    /** The CAs of an HTTPS server and of registries besides the public ones, as PEM. */
    authorities: z.string().max(AUTHORITIES_LENGTH_MAX).optional(),
    /** The CAs that count for only one registry, as PEM. */
    registryAuthorities: z
      .array(z.tuple([z.string().regex(REGISTRY), z.string().max(AUTHORITIES_LENGTH_MAX)]))
      .max(REGISTRIES_MAX)
      .optional(),
  }),
)
export type Repository = z.output<typeof repository>

/** The input of a deploy from a repository, besides what it shares with one from a text. */
export const gitInput = z.lazy(() =>
  repository.unwrap().extend({
    /** The private key for SSH, or the token for HTTPS. */
    credential: z.string().max(CREDENTIAL_LENGTH_MAX).optional(),
    /** The commit of the plan, which is deployed even if the ref has moved since. */
    commit: commit.optional(),
    /** True deploys the later commits of the ref too. */
    follow: z.boolean().optional(),
    login: z.object({ registry: z.string(), user: z.string(), password: z.string() }).optional(),
    sharePaths: z.record(z.string(), z.union([shareName, z.literal('')])).optional(),
    isConfirmed: z.boolean().optional(),
  }),
)

/** Where the deployed version comes from. */
export const gitOrigin = z.lazy(() =>
  z.object({
    url: z.string(),
    ref: z.string().optional(),
    path: z.string().optional(),
    hostKey: z.string().optional(),
    commit: z.string(),
  }),
)
export type GitOrigin = z.output<typeof gitOrigin>

/** The repository that a project follows. It is loose, to preserve the fields of later versions. */
export const following = z.lazy(() =>
  z.looseObject({
    /** A random id of the deploy that has set it. */
    id: z.string(),
    repository,
    /** The person or the API key with whose present roles it acts. It is absent for a node. */
    setBy: z.string().optional(),
    /** True if `setBy` counts only through the delegation with this `id`. Releases set none. */
    isDelegated: z.boolean().optional(),
    /** The node on whose local socket it was set. It ends if that is revoked as compromised. */
    setOn: nodeId.optional(),
    /** True if the deploy was given an env file, which the guest keeps. */
    hasEnv: z.boolean().optional(),
    /** The result of `hashEnv` for that file. Releases store none. */
    envHash: z.string().optional(),
    /** The credential, encrypted for each full node, in base64. Empty without one. */
    keys: z.record(nodeId, z.string()),
    /** The last commit that was deployed. It stays after a rollback, which is thus not undone. */
    seen: z.string(),
    /** What keeps it from deploying commits. It quotes nothing of a Compose file. */
    problem: z
      .object({ kind: z.string(), message: z.string(), remedy: z.string().optional() })
      .optional(),
  }),
)
export type Following = z.output<typeof following>
