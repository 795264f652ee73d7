import { encode } from 'uqr'

/** The light margin that ISO/IEC 18004 requires, in modules. */
const QUIET_ZONE = 4
/** The colours are fixed, because many scanners reject the inverted code of a dark theme. */
const BLACK_ON_WHITE = '\u001B[38;5;16;48;5;231m'
const RESET = '\u001B[0m'

/** Draws a QR code as lines for a terminal. Each character shows two modules. */
export function renderQrCode(text: string): string[] {
  const { data: rows } = encode(text, { border: QUIET_ZONE })
  return rows.flatMap((row, y) => {
    if (y % 2 === 1) return []
    const cells = row.map((isDark, x) => ' ▀▄█'[(isDark ? 1 : 0) + (rows[y + 1]?.[x] ? 2 : 0)])
    return `${BLACK_ON_WHITE}${cells.join('')}${RESET}`
  })
}
