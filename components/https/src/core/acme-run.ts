/** Reads the errors of acme.sh. */

/** The exit code of `run-acme.sh` if a program is missing. Its name is then the output. */
export const EXIT_MISSING = 69
const REASON_LENGTH_MAX = 400
const RATE_LIMIT =
  "the CA's rate limit is reached, so wait, and use its staging server for experiments: "

/** Returns the TXT records that acme.sh could not remove, which its exit code does not show. */
export function leftRecordsIn(errors: string): string[] {
  return [...new Set(errors.match(/(?<=Error removing txt for domain: ?)[\w.-]+/g))]
}

/** Returns the cause of a failure in one line, without the secrets. */
export function reasonOf(errors: string, secrets: readonly string[]): string {
  const lines = errors
    .split('\n')
    .map((line) => line.replace(/^\[[^\]]*\] */, '').trim())
    .map((line) =>
      line.replace(/^Please refer to \S+ for error code: /, 'curl has failed with code '),
    )
    .filter((line) => line !== '' && !/^(?:Please (?:add|check log)|See: )/.test(line))
  const text = secrets
    .toSorted((one, other) => other.length - one.length)
    .reduce((said, secret) => said.replaceAll(secret, '***'), [...new Set(lines)].join('; '))
  const detail = /"detail": ?"((?:[^"\\]|\\.)*)"/.exec(text)?.[1]
  const limit = text.includes('urn:ietf:params:acme:error:rateLimited') ? RATE_LIMIT : ''
  return (limit + (detail ?? text)).replaceAll(/\p{Cc}/gu, ' ').slice(0, REASON_LENGTH_MAX)
}
