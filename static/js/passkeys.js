// Asks the device to create or use a passkey before its form is sent.
"use strict";

(() => {
  const form = document.querySelector("form[data-passkey]");
  const problem = document.getElementById("passkey-problem");
  const { publicKey } = JSON.parse(form.dataset.passkey);

  function showProblem(text) {
    problem.textContent = text;
    problem.hidden = false;
  }

  const requestCredential = () =>
    publicKey.user
      ? navigator.credentials.create({ publicKey: PublicKeyCredential.parseCreationOptionsFromJSON(publicKey) })
      : navigator.credentials.get({ publicKey: PublicKeyCredential.parseRequestOptionsFromJSON(publicKey) });

  const reasons = {
    SecurityError: "Passkeys don't work with an IP address. Open the registry by its host name.",
    InvalidStateError: "This device already has a passkey for your account.",
  };

  form.addEventListener("submit", async (event) => {
    event.preventDefault();
    if (!window.PublicKeyCredential?.parseRequestOptionsFromJSON) {
      showProblem("Passkeys need HTTPS and a current browser.");
      return;
    }
    try {
      form.elements.answer.value = JSON.stringify(await requestCredential());
      form.submit();
    } catch (error) {
      showProblem(reasons[error.name] ?? "Your device didn't provide a passkey. Try again.");
    }
  });
})();
