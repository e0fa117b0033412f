// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// The viewer's login. It shows the user in the header, and opens the login page when the node refuses the viewer.

const RETURN_KEY = "castellan-return";

export function send(path, options = {}) {
  // The page's own address may hold a proxy's password, which fetch refuses.
  const address = Object.assign(new URL(path, location.href), { username: "", password: "" });
  return fetch(address, { headers: { "X-Requested-With": "fetch" }, ...options });
}

// { login, accepts_passwords, principal }
export const session = send("session").then((response) => response.json()).catch(() => ({ login: false }));

// Returns the address that the viewer had open before the login page, once.
export function takeReturnAddress() {
  const address = sessionStorage.getItem(RETURN_KEY);
  sessionStorage.removeItem(RETURN_KEY);
  return address ?? "./";
}

// Passes a response on, unless the viewer has to log in or may not see the overview.
export async function followLogin(path, response) {
  const isRefused = response.status === 401 || (response.status === 403 && path === "state.json");
  if (!isRefused || !(await session).login) return response;
  sessionStorage.setItem(RETURN_KEY, location.href);
  location.replace("login");
  return new Promise(() => {}); // The caller must not report a failure while the browser leaves.
}

async function logOut() {
  document.querySelector("main").hidden = true;
  const isDone = await send("logout", { method: "POST" }).then(() => true, () => false);
  if (isDone) return location.assign("login");
  document.getElementById("user").firstChild.textContent = "The node does not respond, so you are still logged in. ";
}

session.then(({ principal }) => {
  if (!principal) return;
  const create = (tag, properties) => Object.assign(document.createElement(tag), properties);
  const user = create("p", { id: "user", textContent: `${principal} ` });
  user.append(create("button", { type: "button", textContent: "Log out", onclick: logOut }));
  document.querySelector("header").append(user);
});
