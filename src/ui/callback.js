// The page at oidc/callback, to which an identity provider returns.
import { messageOf, token } from './api.js';
import { byId, emptyState, fill, h } from './dom.js';
import { finishLogin } from './sso.js';

const query = new URLSearchParams(location.search);
// Removes the code from the address bar, and makes relative URLs resolve as on the main page.
history.replaceState(null, '', '../');
finishLogin(query).then(({ secret, fragment }) => {
  token.set(secret);
  history.replaceState(null, '', `./${fragment}`);
  location.reload();
}, (error) => fill(byId('main'),
  emptyState('Sign-in failed', h('p', { role: 'alert' }, messageOf(error)), h('a', { href: './' }, 'Back to RaftKV'))));
