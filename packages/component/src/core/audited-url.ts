const URL_PARTS = new RegExp(
  [
    String.raw`^(?<scheme>[a-z][a-z\d+]*://)?`,
    // The form of `scp` has a user, and a colon before its path. A port has only digits.
    String.raw`(?:[^/?#]*@(?<afterLogin>[^@?#]*)`,
    String.raw`|(?<plain>(?:\[[\da-f:]+\]|[\w.-]*)(?::\d+)?(?:/[^@?#]*)?))`,
    '(?:[?#][^@]*)?$',
  ].join(''),
  'i',
)

/**
 * Returns a URL without its login, query and fragment, for the audit log. A text in which those
 * cannot be told apart is left out, since it may be a mistyped URL with a password.
 */
export function auditedUrl(value: unknown): string | undefined {
  if (typeof value !== 'string') return undefined
  const { scheme = '', afterLogin, plain } = URL_PARTS.exec(value)?.groups ?? {}
  const rest = afterLogin ?? plain
  return rest === undefined ? '(not a plain URL)' : scheme + rest
}
