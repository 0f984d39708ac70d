"""Passkeys that are refused although their answers are well-formed and correctly signed."""

import json

import pytest
from cryptography.hazmat.primitives import hashes
from cryptography.hazmat.primitives.asymmetric import ec
from fido2.cose import ES256
from fido2.utils import sha256, websafe_encode
from fido2.webauthn import AttestationObject, AttestedCredentialData, AuthenticatorData, CollectedClientData

from registry.accounts import passkeys, people
from registry.models import Passkey
from registry.support.errors import NotAllowed

pytestmark = pytest.mark.usefixtures("empty_cache")
SITE = "https://registry.example.com"
HOST_HASH = sha256(b"registry.example.com")
USER_VERIFIED = AuthenticatorData.FLAG.UP | AuthenticatorData.FLAG.UV


class Device:
    """An authenticator with one key."""

    def __init__(self, credential_id=b"laptop"):
        self.credential_id = credential_id
        self.key = ec.generate_private_key(ec.SECP256R1())

    def register(self, person):
        _, state = passkeys.start_registration(SITE, by=person)
        public_key = ES256.from_cryptography_key(self.key.public_key())
        credential = AttestedCredentialData.create(bytes(16), self.credential_id, public_key)
        proof = AuthenticatorData.create(HOST_HASH, USER_VERIFIED | AuthenticatorData.FLAG.AT, 0, credential)
        answer = self.encode_answer(
            clientDataJSON=CollectedClientData.create("webauthn.create", state["challenge"], SITE),
            attestationObject=AttestationObject.create("none", proof, {}),
        )
        passkeys.add(SITE, state, answer, name="Laptop", by=person)

    def sign_challenge(self, counter=0):
        """Return the state of a new challenge, and the answer to it."""
        _, state = passkeys.start_authentication(SITE)
        client_data = CollectedClientData.create("webauthn.get", state["challenge"], SITE)
        proof = AuthenticatorData.create(HOST_HASH, USER_VERIFIED, counter)
        signature = self.key.sign(proof + client_data.hash, ec.ECDSA(hashes.SHA256()))
        return state, self.encode_answer(clientDataJSON=client_data, authenticatorData=proof, signature=signature)

    def encode_answer(self, **fields):
        encoded_id = websafe_encode(self.credential_id)
        response = {name: websafe_encode(content) for name, content in fields.items()}
        return json.dumps({"id": encoded_id, "rawId": encoded_id, "type": "public-key", "response": response})


@pytest.fixture
def anns_device(ann):
    device = Device()
    device.register(ann)
    return device


def test_the_id_of_a_passkey_has_at_most_1023_bytes(ann):
    Device(bytes(1_023)).register(ann)
    with pytest.raises(NotAllowed, match="This passkey was not accepted"):
        Device(bytes(1_024)).register(ann)


def test_a_passkey_belongs_to_one_account(anns_device, ann, zoe):
    with pytest.raises(NotAllowed, match="This passkey was not accepted"):
        anns_device.register(zoe)
    assert Passkey.objects.get().person == ann


def test_a_passkey_only_confirms_for_its_owner(anns_device, ann, zoe):
    passkeys.confirm(SITE, *anns_device.sign_challenge(), by=ann)
    with pytest.raises(NotAllowed, match="This passkey was not accepted"):
        passkeys.confirm(SITE, *anns_device.sign_challenge(), by=zoe)


def test_a_passkey_does_not_replace_single_sign_on(anns_device, ann):
    people.remove_credentials(ann, keeps_second_factors=True)
    with pytest.raises(NotAllowed, match="This passkey only confirms your signatures"):
        passkeys.authenticate(SITE, *anns_device.sign_challenge())


@pytest.mark.parametrize("counter", [0, 4, 5])
def test_the_counter_of_a_passkey_has_to_rise(anns_device, ann, counter):
    assert passkeys.authenticate(SITE, *anns_device.sign_challenge(5)) == ann
    with pytest.raises(NotAllowed, match="This passkey was not accepted"):
        passkeys.authenticate(SITE, *anns_device.sign_challenge(counter))
    assert passkeys.authenticate(SITE, *anns_device.sign_challenge(6)) == ann
