import { readFileSync } from 'node:fs'

/** The directory of this program's package, which is one level above both src/ and dist/. */
export const PACKAGE_URL: URL = new URL('..', import.meta.url)

/** Returns this program's version. */
export function version(): string {
  const manifest = readFileSync(new URL('package.json', PACKAGE_URL), 'utf8')
  return (JSON.parse(manifest) as { readonly version: string }).version
}
