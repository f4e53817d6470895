// A real OpenID Connect provider, which issues JWTs for Quorder: node provider.js PORT GATEWAY_URL
// Every password is right. A login's JWT lasts 100 s, and a renewed one an hour. The account `guest` gets no refresh
// token. The others get a new one with each renewal, and lose their session if they use an old one.
import { generateKeyPairSync } from 'node:crypto';
import { createServer } from 'node:http';
import process from 'node:process';
import { text } from 'node:stream/consumers';
import { URLSearchParams } from 'node:url';
import Provider from 'oidc-provider';

const [port, gateway] = process.argv.slice(2);
const users = { eva: { name: 'Eva <b>Example</b>', groups: ['support'] }, guest: { groups: ['support'] } };
const key = generateKeyPairSync('rsa', { modulusLength: 2048 }).privateKey.export({ format: 'jwk' });

const provider = new Provider(`http://localhost:${port}`, {
  jwks: { keys: [key] },
  cookies: { keys: ['test'] },
  clients: [{ client_id: 'quorder-page', token_endpoint_auth_method: 'none', redirect_uris: [`${gateway}login/callback`],
    grant_types: ['authorization_code', 'refresh_token'] }],
  issueRefreshToken: (context, client, code) => code.accountId !== 'guest',
  rotateRefreshToken: true,
  ttl: { AccessToken: ({ oidc }) => (oidc.params.grant_type === 'refresh_token' ? 3600 : 100) },
  extraTokenClaims: (context, token) => users[token.accountId],
  // The company trusts its own page, so the provider does not ask for consent.
  async loadExistingGrant({ oidc }) {
    const grant = new provider.Grant({ clientId: oidc.client.clientId, accountId: oidc.session.accountId });
    grant.addOIDCScope('openid profile');
    grant.addResourceScope('urn:quorder', 'orders');
    await grant.save();
    return grant;
  },
  features: {
    devInteractions: { enabled: false }, // These pages would load a font from the internet.
    resourceIndicators: {
      defaultResource: () => 'urn:quorder',
      useGrantedResource: () => true,
      getResourceServerInfo: () => ({ scope: 'orders', audience: 'quorder', accessTokenFormat: 'jwt' }),
    },
  },
});

const handle = provider.callback();
createServer(async (request, response) => {
  if (!request.url.startsWith('/interaction/')) {
    handle(request, response);
  } else if (request.method === 'GET') {
    response.setHeader('Content-Type', 'text/html');
    response.end('<link rel="icon" href="data:,"><form method="post">Account <input name="login" autofocus></form>');
  } else {
    const accountId = new URLSearchParams(await text(request)).get('login');
    await provider.interactionFinished(request, response, { login: { accountId } });
  }
}).listen(port, '127.0.0.1', () => process.stdout.write('listening\n'));
