/** Describes the page for a terminal. */
import type { PageView } from './commands.ts'

export function pageLines(view: PageView): string[] {
  const { isOn, sharedUrls, sharedLack, machines, names, fingerprint, code } = view
  if (!isOn) return ['The web page is off. To serve it: mycelium page on']
  const rows = [
    ['shared', [sharedUrls.join(' '), sharedLack].filter(Boolean).join(': ')],
    ...machines.map(({ node, urls }) => [names[node] ?? node, urls.join(' ')] as const),
    ...(fingerprint ? [['CA', `SHA-256 ${fingerprint}`] as const] : []),
  ] as const
  const width = Math.max(...rows.map(([label]) => label.length))
  return [
    firstVisitLine(view),
    ...(code
      ? []
      : ['For a new code: mycelium page invite NAME, or page on if there is no person']),
    '',
    ...rows.map(([label, text]) => `${label.padEnd(width)}  ${text}`),
  ]
}

/** Returns the sentence that says where to open the page, and with which code. */
export function firstVisitLine({ sharedUrls, sharedLack, machines, code }: PageView): string {
  const [url] = [...(sharedLack ? [] : sharedUrls), ...machines.flatMap(({ urls }) => urls)]
  if (url === undefined) return 'No full node serves the web page now: mycelium status says why.'
  const place = `The web page is at ${url}`
  return code ? `${place} and asks for the code ${code}, which works once within a day.` : place
}
