// Redoc loads a logo from its maker's server. This page only loads local files, so an empty image replaces the logo.
const imagePrototype = HTMLImageElement.prototype;
const srcProperty = Object.getOwnPropertyDescriptor(imagePrototype, "src");
const isSameOrigin = (address) => new URL(address, location).origin === location.origin;
imagePrototype.setAttribute = function (name, value) {
  if (name !== "src" || isSameOrigin(value)) Element.prototype.setAttribute.call(this, name, value);
};
Object.defineProperty(imagePrototype, "src", {
  ...srcProperty,
  set(address) {
    if (isSameOrigin(address)) srcProperty.set.call(this, address);
  },
});
