/** The entry point of the page in the browser. */
import { render } from 'preact'
import { App } from './app.tsx'
import { isLoggedIn } from './client/http.ts'
import { Login } from './screens/login.tsx'

// A login and a logout reload the page, so nothing of one person stays in memory for the next.
render(isLoggedIn() ? <App /> : <Login />, document.body)
