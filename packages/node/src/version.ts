import { readFileSync } from 'node:fs'

/** Returns this program's version. package.json is one level above both src/ and dist/. */
export function version(): string {
  const manifest = readFileSync(new URL('../package.json', import.meta.url), 'utf8')
  return (JSON.parse(manifest) as { readonly version: string }).version
}
