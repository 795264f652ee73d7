/** Turns error output of Compose and the engine into a cause and a remedy. */
import { quoteForeign } from '@mycelium/interface/errors'

const REMEDIES: readonly (readonly [RegExp, string])[] = [
  [
    /no space left on device|disk quota exceeded/i,
    "The guest's disk is full: deploy again with a larger --disk, or remove data",
  ],
  [
    /cannot allocate memory|out of memory|exit(?:ed| code:)? \(?137/i,
    'It was killed, as when memory runs out: give it more',
  ],
  [/range of CPUs is from/i, 'Lower its limit of cpus, or give the project more CPUs'],
  [/toomanyrequests/i, 'The registry limits pulls: log in to it with docker login, or wait'],
  [
    /no matching manifest|exec format error/i,
    "Choose an image that is built for the hosts' CPU architecture",
  ],
  [
    /unauthorized|no basic auth|access denied|denied: /i,
    "Check the image's name; if it is private, log in with docker login and deploy again",
  ],
  [
    /manifest unknown|manifest for .* not found|invalid reference/i,
    "Check the image's name and tag",
  ],
  [
    /HTTP response to HTTPS/,
    'The registry has no TLS: give --plain-http, if you trust the network path',
  ],
  [
    /x509:/,
    "The guest does not trust the registry's certificate: put its CA into " +
      '/etc/docker/certs.d/REGISTRY/ca.crt, or name that file in NODE_EXTRA_CA_CERTS',
  ],
  [
    /dial (?:tcp|udp)|Client\.Timeout|handshake timeout|Get "http.*deadline exceeded/,
    'The guest cannot reach the registry: check its Internet access, or use an image archive',
  ],
  [/port is already allocated|address already in use/i, 'Give each service a port of its own'],
  [
    /executable file .*not found|exec: .*(?:no such file|permission denied)|open executable/i,
    'Check its command and entrypoint: the image must have that program',
  ],
  [/unable to find (?:user|group)/i, 'Give user as a number, or as a name that the image knows'],
  [/\/mycelium-shares\//, 'A share that it uses is not mounted: check the NAS, and try again'],
  [
    /bind source path does not exist|not a directory/i,
    'Put the file or directory that it mounts beside the Compose file',
  ],
  [/is unhealthy|no healthcheck configured/, 'Read its logs, and check its healthcheck'],
  [/exited \(\d+\)|didn't complete successfully/, 'Its logs say why'],
  [/failed to solve/, 'Fix the Dockerfile, and deploy again'],
]
const NOISE =
  /Error response from daemon: |(?:failed to create \w* ?task|OCI runtime)[\w ]*: |: unknown$/g
const CAUSE_CHARACTERS_MAX = 1000
/** The shortest secret that is masked. Masking words like `true` would make messages unreadable. */
const SECRET_CHARACTERS_MIN = 6

/** Builds an error message from what failed, the program's output and a matching remedy. */
export function failureMessage(
  what: string,
  { said, remedy }: { said: string; remedy?: string },
): string {
  const advice = REMEDIES.find(([pattern]) => pattern.test(said))?.[1] ?? remedy
  return `${what}: ${quoteForeign(tidyCause(said))}${advice === undefined ? '' : `. ${advice}`}`
}

/** Returns a program's error output as one line of bounded length. */
export function tidyCause(said: string): string {
  return said
    .trim()
    .replace(NOISE, '')
    .replace(/\s+/g, ' ')
    .replace(/\.$/, '')
    .slice(-CAUSE_CHARACTERS_MAX)
}

const STEP = /^ (?:Container|Network|Volume) |^#\d+ |^time="/

/** Extracts the cause of a failure, which Compose prints after its last step. */
export function causeIn(lines: readonly string[]): string {
  const rest = lines.slice(lines.findLastIndex((line) => STEP.test(line)) + 1)
  return rest.filter((line) => !/^-*$/.test(line)).join(' ') || 'Compose exited without a message'
}

/** True if an error is transient: the engine was still working for a killed Compose process. */
export function isTransient(said: string): boolean {
  return /already (?:in progress|in use by|exists)|marked for removal|No such container/.test(said)
}

export function withoutSecrets(text: string, secrets: readonly string[]): string {
  return secrets
    .filter(({ length }) => length >= SECRET_CHARACTERS_MIN)
    .reduce((rest, secret) => rest.replaceAll(secret, '***'), text)
}
