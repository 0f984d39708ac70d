package integrationregistry.internal;

/** Tells which optional libraries the application has. */
public final class Libraries {
  private Libraries() {}

  public static boolean hasClass(String name) {
    try {
      Class.forName(name, false, Libraries.class.getClassLoader());
      return true;
    } catch (ClassNotFoundException | LinkageError e) {
      return false;
    }
  }
}
